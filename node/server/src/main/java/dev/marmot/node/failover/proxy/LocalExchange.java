package dev.marmot.node.failover.proxy;

import dev.marmot.node.failover.primary.WriteAccess;
import dev.marmot.proto.v1.ProxyPart;
import dev.marmot.proto.v1.ProxyRequest;
import dev.marmot.proto.v1.ProxyResponse;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpClosedException;
import io.vertx.core.net.impl.ConnectionBase;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** An exchange with this node's application. No byte of the response leaves it unconfirmed. */
final class LocalExchange implements Exchange {
  private static final int FIRST_FINAL_STATUS = 200;
  private static final int FIRST_SERVER_ERROR = 500;
  private static final Duration LONG_UPLOAD = Duration.ofSeconds(1);

  private final LocalApplication application;
  private final boolean needsWriter;
  private final Promise<ProxyResponse> head = Promise.promise();
  private final Abort abort = new Abort();
  private final BodyBuffer body;
  private final ResponseQueue parts;
  private final long begunNanos = System.nanoTime();
  private @Nullable Sent sent;
  private long reached;
  private boolean requestEnded;
  private boolean headRead;
  private boolean upgraded;

  /** What exists once the application may have seen the request. */
  private record Sent(
      HttpClientRequest request, ChannelHandlerContext socket, WriteAccess.Receipt receipt) {}

  LocalExchange(ProxyLoop loop, LocalApplication application, boolean needsWriter) {
    this.application = application;
    this.needsWriter = needsWriter;
    // Pausing the Vert.x stream instead would lose queued bytes when the application closes the
    // connection.
    this.body =
        new BodyBuffer(loop, reading -> sent().socket().channel().config().setAutoRead(reading));
    this.parts = new ResponseQueue(loop.memory(), this::readPart, this::confirm);
  }

  boolean needsWriter() {
    return needsWriter;
  }

  boolean isEndless() {
    return head.future().succeeded() && HeaderFields.isEndless(head.future().result());
  }

  boolean awaitsResponse() {
    return requestEnded && !head.future().isComplete();
  }

  private Sent sent() {
    return Objects.requireNonNull(sent);
  }

  @Override
  public Future<Void> open(ProxyPart first) {
    return abort.guard(
        () ->
            application
                .catchUp(first.getRequest().getPosition(), needsWriter)
                .compose(
                    position -> {
                      reached = position;
                      return abort.guard(
                          () ->
                              application
                                  .connect(this, first.getRequest())
                                  .map(
                                      request -> {
                                        send(request, first);
                                        return null;
                                      }));
                    }));
  }

  private void send(HttpClientRequest request, ProxyPart first) {
    request.exceptionHandler(body::fail);
    if (abort.happened()) {
      var unused = request.connection().close();
      return;
    }
    ProxyRequest wanted = first.getRequest();
    sent =
        new Sent(
            request,
            ((ConnectionBase) request.connection()).channelHandlerContext(),
            application.begin());
    HeaderFields.copy(wanted.getHeadersList(), request.headers());
    request.setChunked(wanted.getChunked());
    request
        .response()
        .onSuccess(response -> receive(response, wanted.getWebsocket()))
        .onFailure(head::tryFail);
    if (wanted.getWebsocket()) {
      MessageFilter.disguiseAsGet(request);
      var unused =
          request
              .putHeader("Connection", "Upgrade")
              .putHeader("Upgrade", HeaderFields.protocol(wanted))
              .connect();
    } else {
      var unused =
          first.getLast() || !first.getData().isEmpty() ? write(first) : request.writeHead();
    }
  }

  private void receive(HttpClientResponse response, boolean websocket) {
    application.answered();
    int status = response.statusCode();
    if (status >= FIRST_SERVER_ERROR) {
      application.failed();
    }
    upgraded = websocket && status == HeaderFields.SWITCHING_PROTOCOLS;
    response
        .handler(
            bytes -> {
              application.answered();
              body.add(bytes);
            })
        .endHandler(end -> body.end())
        .exceptionHandler(
            failure -> {
              if (upgraded && failure instanceof HttpClosedException) {
                body.end();
              } else {
                body.fail(failure);
              }
            });
    Optional<String> unsupported = unsupported(response);
    if (unsupported.isPresent()) {
      var unused = response.request().connection().close();
      head.tryFail(
          ProxyFault.unknown(
              ProxyFault.BAD_GATEWAY, "the application sent " + unsupported.get(), null));
      return;
    }
    response
        .headers()
        .remove(
            "Keep-Alive"); // Vert.x would keep the connection until the moment that the application
    // closes it
    head.tryComplete(
        ProxyResponse.newBuilder()
            .setStatus(status)
            .setReason(response.statusMessage())
            .addAllHeaders(HeaderFields.ofResponse(status, response.headers()))
            .build());
    if (isEndless()) {
      application.stopAwaiting(this);
    }
  }

  /** The proxy has asked for neither (RFC 9110, sections 7.8 and 10.1.4). */
  private Optional<String> unsupported(HttpClientResponse response) {
    if (response.statusCode() < FIRST_FINAL_STATUS && !upgraded) {
      return Optional.of("the unsupported status " + response.statusCode());
    }
    return Set.of("chunked", "identity")
            .containsAll(HeaderFields.tokens(response.headers(), "Transfer-Encoding"))
        ? Optional.empty()
        : Optional.of("a transfer coding other than chunked, in place of a Content-Encoding");
  }

  @Override
  public Future<Void> write(ProxyPart part) {
    return abort.guard(() -> (upgraded ? writeRaw(part) : writeBody(part)).otherwiseEmpty());
  }

  private Future<Void> writeBody(ProxyPart part) {
    HttpClientRequest request = sent().request();
    if (!part.getLast()) {
      return request
          .write(BodyBuffer.bytes(part))
          .onSuccess(
              written -> {
                if (System.nanoTime() - begunNanos > LONG_UPLOAD.toNanos()) {
                  application.uploaded(this);
                }
              });
    }
    return (part.getData().isEmpty() ? request.end() : request.end(BodyBuffer.bytes(part)))
        .onSuccess(written -> requestEnded = true);
  }

  /** Vert.x does not report when a write on an upgraded connection is done. */
  private Future<Void> writeRaw(ProxyPart part) {
    Promise<Void> written = Promise.promise();
    ChannelHandlerContext socket = sent().socket();
    var unused =
        socket
            .writeAndFlush(Unpooled.wrappedBuffer(part.getData().toByteArray()))
            .addListener(
                done -> {
                  if (part.getLast()) {
                    var unusedClose = socket.close();
                  }
                  written.complete();
                });
    return written.future();
  }

  @Override
  public Future<ProxyPart> read() {
    return abort.guard(parts::next);
  }

  private Future<ProxyPart.Builder> readPart(boolean ahead) {
    if (!headRead) {
      headRead = true;
      return readHead();
    }
    if (upgraded || (requestEnded && isEndless())) {
      sent().request().headers().clear(); // thousands of streams may stay open
    }
    return ahead ? body.nextFull() : body.next();
  }

  private Future<ProxyPart.Builder> readHead() {
    return head.future().compose(response -> body.first().map(part -> part.setResponse(response)));
  }

  private Future<ProxyPart> confirm(ProxyPart.Builder part) {
    return abort
        .guard(() -> application.confirm(sent().receipt()))
        .map(
            position -> {
              if (part.hasResponse()) {
                part.getResponseBuilder().setPosition(Math.max(position, reached));
              }
              return part.build();
            });
  }

  /** Fails what is waiting, and frees the connection. */
  void abort(String reason) {
    if (abort.happened()) {
      return;
    }
    if (sent != null
        && !(requestEnded && body.ended())) { // otherwise the connection is back in the pool
      var unused = sent.socket().close();
    }
    body.discard();
    parts.close();
    application.closed(this);
    abort.fail(
        sent == null
            ? ProxyFault.retryable(reason, null)
            : ProxyFault.unknown(ProxyFault.UNAVAILABLE, reason, null));
  }

  @Override
  public void close() {
    abort("the request was cancelled");
  }
}
