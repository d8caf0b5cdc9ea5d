package dev.marmot.node.failover.proxy;

import dev.marmot.node.config.ProxyConfig;
import dev.marmot.proto.v1.ProxyPart;
import dev.marmot.proto.v1.ProxyRequest;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.impl.ConnectionBase;
import io.vertx.core.streams.ReadStream;
import java.io.IOException;
import java.time.Duration;
import java.util.function.Supplier;

/** One request of a client, from its head to the end of the response. */
final class ClientExchange {
  private static final int REQUEST_TIMEOUT = 408;
  private static final int CONTENT_TOO_LARGE = 413;
  private static final int GATEWAY_TIMEOUT = 504;
  private static final int LARGE_HEAD_BYTES = 4 << 10;

  /** What a header field takes on the heap besides its text. */
  private static final int FIELD_BYTES = 64;

  /**
   * How long an unwanted body is read. Closing at once would reset the connection before the client
   * reads the response.
   */
  private static final Duration LINGER = Duration.ofSeconds(5);

  private final ProxyLoop loop;
  private final ProxyConfig.Bounds bounds;
  private final HttpServerRequest request;
  private final ClientResponse response;
  private final RoutedExchange upstream;
  private final boolean largeHead;
  private final boolean hasBody;
  private final Promise<Void> done = Promise.promise();
  private BodyBuffer body;
  private long bodyBytes;
  private long activeNanos;
  private boolean opened;
  private boolean awaitingClient;
  private boolean endless;
  private boolean finished;
  private boolean mustClose;
  private boolean writing;
  private String protocol = "";

  ClientExchange(
      ProxyLoop loop,
      ProxyConfig.Bounds bounds,
      HttpServerRequest request,
      RoutedExchange upstream) {
    this.loop = loop;
    this.bounds = bounds;
    this.request = request;
    this.response = new ClientResponse(request);
    this.upstream = upstream;
    this.hasBody = RequestHeads.hasBody(request);
    this.body = buffer(loop, request);
    this.largeHead =
        request.uri().length()
                + request.headers().entries().stream()
                    .mapToInt(it -> FIELD_BYTES + it.getKey().length() + it.getValue().length())
                    .sum()
            > LARGE_HEAD_BYTES;
  }

  private static BodyBuffer buffer(ProxyLoop loop, ReadStream<Buffer> source) {
    return new BodyBuffer(
        loop,
        reading -> {
          var unused = reading ? source.resume() : source.pause();
        });
  }

  /** Fails with a {@link ProxyFault}, or with another exception if the client went away. */
  Future<Void> run(Supplier<ProxyRequest> admitted) {
    request
        .response()
        .closeHandler(closed -> disconnect(new IOException("the client closed the connection")));
    request.exceptionHandler(this::disconnect);
    if (hasBody) {
      request.handler(this::receive).endHandler(end -> received());
    } else {
      body.end();
    }
    Future.succeededFuture().compose(unused -> open(admitted.get())).onFailure(this::fail);
    return done.future();
  }

  private Future<Void> open(ProxyRequest head) {
    protocol = HeaderFields.protocol(head);
    if (RequestHeads.declaredLength(request) > bounds.bodyBytes()) {
      throw ProxyFault.refused(CONTENT_TOO_LARGE, tooLarge());
    }
    if (!body.ended()
        && request.headers().contains("Expect")
        && request.version() == HttpVersion.HTTP_1_1) {
      var unused = request.response().writeContinue();
    }
    return body.first()
        .compose(
            part -> {
              ProxyPart first =
                  part.setRequest(head).setLast(part.getLast() && !head.getWebsocket()).build();
              return upstream
                  .open(first)
                  .onSuccess(
                      sent -> {
                        opened = true;
                        if (!first.getLast() && !head.getWebsocket()) {
                          upload();
                        }
                        download(head.getWrites());
                      });
            });
  }

  private String tooLarge() {
    return "the request body exceeds the limit of " + bounds.bodyBytes() + " bytes";
  }

  private void receive(Buffer bytes) {
    bodyBytes += bytes.length();
    if (bodyBytes > bounds.bodyBytes()) {
      interrupt(CONTENT_TOO_LARGE, tooLarge());
    }
    body.add(bytes);
  }

  private void received() {
    body.end();
    if (mustClose) {
      response.close();
    }
  }

  /** A failed write needs no handling here: the pending read fails with it. */
  private void upload() {
    activeNanos = System.nanoTime();
    awaitingClient = true;
    body.next()
        .onSuccess(
            part -> {
              awaitingClient = false;
              activeNanos = System.nanoTime();
              upstream
                  .write(part.build())
                  .onSuccess(
                      written -> {
                        if (!part.getLast() && !finished) {
                          upload();
                        }
                      });
            });
  }

  private void download(boolean writes) {
    activeNanos = System.nanoTime();
    upstream.read().compose(part -> deliver(part, writes)).onFailure(this::fail);
  }

  private Future<Void> deliver(ProxyPart part, boolean writes) {
    if (finished) {
      return Future.succeededFuture();
    }
    activeNanos = System.nanoTime();
    if (part.getLast()) {
      upstream.close(); // a slow client need not delay a handover
    }
    Future<?> ready = Future.succeededFuture();
    if (part.hasResponse()) {
      endless = HeaderFields.isEndless(part.getResponse());
      response.head(part, writes);
      if (endless) {
        request.headers().clear(); // thousands of streams may stay open
      }
      if (part.getResponse().getStatus() == HeaderFields.SWITCHING_PROTOCOLS) {
        ready = response.upgrade(protocol).onSuccess(this::tunnel);
      }
    }
    writing = true;
    return ready
        .compose(unused -> response.write(part).onFailure(this::disconnect))
        .onSuccess(
            written -> {
              writing = false;
              if (!part.getLast()) {
                download(writes);
              } else if (finish()) {
                done.complete();
              }
            });
  }

  private void tunnel(NetSocket socket) {
    BodyBuffer frames = buffer(loop, socket);
    body = frames;
    socket.handler(frames::add).endHandler(end -> frames.end()).exceptionHandler(this::disconnect);
    upload();
  }

  /** Whether it may hold much more memory than an idle stream. */
  boolean holdsBuffers() {
    return largeHead
        || writing
        || (isUpgraded() ? !awaitingClient : hasBody && !(body.ended() && response.hasBegun()));
  }

  long activeNanos() {
    return activeNanos;
  }

  /** Whether the client has yet to take a part of the response. */
  boolean isWriting() {
    return writing;
  }

  /** Frees its memory at once; a normal close would wait for the unsent bytes. */
  void drop() {
    interrupt(ProxyFault.UNAVAILABLE, "too many clients do not read their responses");
    var unused = ((ConnectionBase) request.connection()).channelHandlerContext().close();
  }

  boolean isForwarded() {
    return upstream.isForwarded();
  }

  boolean isUpgraded() {
    return response.isUpgraded();
  }

  void expire(long nowNanos) {
    if (opened && nowNanos - activeNanos > bounds.timeout().toNanos()) {
      interrupt(
          awaitingClient ? REQUEST_TIMEOUT : GATEWAY_TIMEOUT,
          awaitingClient ? "the client stopped sending" : "the application did not answer in time");
    }
  }

  /** That looks like a client that is gone, and a stream would not find out by itself. */
  void halfClosed(HttpConnection connection) {
    if (endless && connection.equals(request.connection())) {
      disconnect(new IOException("the client closed the connection"));
    }
  }

  /** Ends a WebSocket or an event stream. */
  void endStream() {
    if (endless) {
      interrupt(ProxyFault.UNAVAILABLE, "the node is stopping");
    }
  }

  private void interrupt(int status, String reason) {
    fail(
        upstream.mayBeSent()
            ? ProxyFault.unknown(status, reason, null)
            : ProxyFault.refused(status, reason));
  }

  private void fail(Throwable failure) {
    if (finish()) {
      ProxyFault fault = ProxyFault.of(failure);
      if (response.hasBegun()) {
        response.close();
      } else {
        mustClose = !body.ended();
        response.error(fault, mustClose);
      }
      done.fail(fault);
    }
  }

  private void disconnect(Throwable why) {
    if (finish()) {
      response.close();
      done.fail(why);
    }
  }

  /** False if the exchange has finished before. */
  private boolean finish() {
    if (finished) {
      return false;
    }
    finished = true;
    upstream.close();
    body.discard();
    if (!body.ended()) {
      loop.after(
          LINGER,
          () -> {
            if (!body.ended()) {
              response.close();
            }
          });
    }
    return true;
  }
}
