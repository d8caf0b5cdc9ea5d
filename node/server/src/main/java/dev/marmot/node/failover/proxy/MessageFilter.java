package dev.marmot.node.failover.proxy;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMessage;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.net.impl.ConnectionBase;
import java.util.List;

/** Stands between Netty's decoder and Vert.x (5.0), which mishandles some valid HTTP. */
final class MessageFilter extends ChannelInboundHandlerAdapter {
  private final Runnable halfClosed;
  private boolean inMessage;
  private boolean dropping;

  private MessageFilter(Runnable halfClosed) {
    this.halfClosed = halfClosed;
  }

  /** On a connection to the application. */
  static void forResponses(HttpConnection connection) {
    // Its lines may end with a bare line feed (RFC 9112, section 2.2). Those of clients may not.
    HttpDecoderConfig lenient =
        new HttpDecoderConfig()
            .setStrictLineParsing(false)
            .setMaxHeaderSize(BodyMemory.HEAD_BYTES)
            .setMaxChunkSize(BodyMemory.SMALL_PART_BYTES);
    ((ConnectionBase) connection)
        .channel()
        .pipeline()
        .replace("codec", "codec", new HttpClientCodec(lenient, false, false));
    install(connection, () -> {});
  }

  /**
   * On a client's connection.
   *
   * @param halfClosed runs when the client has ended its side after a whole request
   */
  static void forRequests(HttpConnection connection, Runnable halfClosed) {
    install(connection, halfClosed);
    var unused =
        ((ConnectionBase) connection)
            .channel()
            .config()
            .setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
  }

  /** Vert.x switches protocols only after a GET. The application gets the true method. */
  static void disguiseAsGet(HttpClientRequest request) {
    String method = request.getMethod().name();
    if (method.equals("GET")) {
      return;
    }
    request.setMethod(HttpMethod.GET);
    ChannelHandlerContext vertx = ((ConnectionBase) request.connection()).channelHandlerContext();
    vertx
        .pipeline()
        .addBefore(
            vertx.name(),
            "marmot-method",
            new ChannelOutboundHandlerAdapter() {
              @Override
              public void write(
                  ChannelHandlerContext context, Object message, ChannelPromise written) {
                if (message instanceof HttpRequest head) {
                  head.setMethod(io.netty.handler.codec.http.HttpMethod.valueOf(method));
                }
                var unused = context.write(message, written);
                context.pipeline().remove(this);
              }
            });
  }

  private static void install(HttpConnection connection, Runnable halfClosed) {
    ChannelHandlerContext vertx = ((ConnectionBase) connection).channelHandlerContext();
    vertx.pipeline().addBefore(vertx.name(), "marmot", new MessageFilter(halfClosed));
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object read) {
    if (read instanceof HttpMessage head) {
      inMessage = true;
      dropping = isInterim(head);
      putCloseFirst(head.headers());
    }
    boolean drops = dropping;
    if (read instanceof LastHttpContent) {
      inMessage = false;
      dropping = false;
    }
    if (drops) {
      ReferenceCountUtil.release(read);
    } else {
      context.fireChannelRead(read);
    }
  }

  /** Vert.x takes those that it does not know for final responses (RFC 9110, section 15.2). */
  private static boolean isInterim(HttpMessage head) {
    return head instanceof HttpResponse response
        && response.status().codeClass() == HttpStatusClass.INFORMATIONAL
        && response.status().code() != HeaderFields.SWITCHING_PROTOCOLS;
  }

  /** Vert.x does not look for it in a list (RFC 9112, section 9.6). */
  private static void putCloseFirst(HttpHeaders headers) {
    if (headers.containsValue(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE, true)) {
      List<String> values = List.copyOf(headers.getAll(HttpHeaderNames.CONNECTION));
      headers.set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
      values.forEach(value -> headers.add(HttpHeaderNames.CONNECTION, value));
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof ChannelInputShutdownEvent && inMessage) {
      var unused = context.close();
    } else if (event instanceof ChannelInputShutdownEvent) {
      halfClosed.run();
    } else {
      context.fireUserEventTriggered(event);
    }
  }
}
