package dev.marmot.node.control.api;

import dev.marmot.raft.Strangers;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.net.SocketAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Keeps the connections to the pane few, and ends those that are slow or idle. It sees each when it
 * is accepted: Vert.x tells of one only when its first request is whole. Thread-safe.
 */
@ChannelHandler.Sharable
final class Connections extends ChannelInboundHandlerAdapter {
  private static final int MOST_STRANGERS = 128;
  private static final int MOST = 1024;

  /** Until the head of its first request is there. */
  private static final Duration FIRST = Duration.ofSeconds(10);

  /** Longer than the minute after which probes and collectors commonly ask again. */
  private static final Duration IDLE = Duration.ofSeconds(75);

  /** Of answers that a stranger has asked for and does not read. */
  private static final int MOST_UNREAD_BYTES = 256 << 10;

  private final Strangers<Channel> strangers = new Strangers<>(MOST_STRANGERS);
  private final Map<InetSocketAddress, Open> byRemote = new ConcurrentHashMap<>();

  /**
   * One of them.
   *
   * @param working its requests that were let in and are not answered yet; they may take hours
   */
  private record Open(Channel channel, AtomicInteger working, AtomicLong endNanos) {
    void lastFor(Duration more) {
      endNanos.set(System.nanoTime() + more.toNanos());
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext port, Object accepted) {
    Channel channel = (Channel) accepted;
    if (byRemote.size() >= MOST
        || !(channel.remoteAddress() instanceof InetSocketAddress remote)
        || byRemote.containsKey(remote)) {
      channel.unsafe().closeForcibly(); // it has no event loop yet
      return;
    }
    Open open = new Open(channel, new AtomicInteger(), new AtomicLong());
    open.lastFor(FIRST);
    byRemote.put(remote, open);
    strangers.add(channel, remote.getAddress()).ifPresent(Connections::close);
    port.fireChannelRead(channel);
    var unused =
        channel
            .closeFuture()
            .addListener(
                closed -> {
                  byRemote.remove(remote, open);
                  strangers.remove(channel);
                });
  }

  /** Somebody asks for what is open to all, or is refused. */
  void heard(HttpServerRequest request) {
    find(request)
        .ifPresent(
            open -> {
              open.lastFor(IDLE);
              if (open.working().get() == 0
                  && open.channel().bytesBeforeWritable() > MOST_UNREAD_BYTES) {
                close(open.channel());
              }
            });
  }

  /** A request was let in: its connection stays until it is answered. */
  void admitted(HttpServerRequest request) {
    find(request)
        .ifPresent(
            open -> {
              strangers.remove(open.channel());
              open.working().incrementAndGet();
              request
                  .response()
                  .endHandler(
                      done -> {
                        open.lastFor(IDLE);
                        open.working().decrementAndGet();
                      });
            });
  }

  /** Ends the connection of a request, and drops what has not been sent yet. */
  void abort(HttpServerRequest request) {
    find(request).ifPresent(open -> close(open.channel()));
  }

  private Optional<Open> find(HttpServerRequest request) {
    SocketAddress remote = request.connection().remoteAddress(true);
    return Optional.ofNullable(
        byRemote.get(new InetSocketAddress(remote.hostAddress(), remote.port())));
  }

  /** Ends those whose time is over. */
  void sweep() {
    long now = System.nanoTime();
    byRemote.values().stream()
        .filter(open -> open.working().get() <= 0 && now - open.endNanos().get() > 0)
        .forEach(open -> close(open.channel()));
  }

  /** At once: through its handlers it would wait for the other end. */
  private static void close(Channel channel) {
    channel.eventLoop().execute(() -> channel.unsafe().close(channel.voidPromise()));
  }
}
