package dev.marmot.raft.ratis.peer;

import com.google.protobuf.ByteString;
import dev.marmot.proto.v1.PeerHello;
import dev.marmot.proto.v1.PeerReply;
import dev.marmot.proto.v1.PeerRequest;
import dev.marmot.raft.JobThread;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerCallException.Arrival;
import dev.marmot.raft.PeerIdentity;
import dev.marmot.raft.Trust;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls to one other node, over one connection that is made again whenever it broke. Thread-safe:
 * one thread connects and writes, another one reads.
 *
 * <p>Nothing is sent before the other node has greeted. So when a connection cannot be had, the
 * caller learns that its call has certainly not arrived, and may repeat it. What is ready at the
 * same moment leaves in one write.
 */
public final class PeerLink implements AutoCloseable {
  private static final Logger logger = LoggerFactory.getLogger(PeerLink.class);
  private static final int MAX_WAITING = 4096;
  private static final int CONNECT_MILLIS = 2000;

  /** A node that vanished without closing its connections is noticed after this time. */
  static final int SILENCE_MILLIS = 10_000;

  private static final long PING_MILLIS = 3000;
  private static final long PAUSE_MILLIS = 100;

  private final PeerHello hello;
  private final Trust trust;
  private final int maxWaiting;
  private final Supplier<Member> present;
  private final ScheduledExecutorService timer;
  private final BlockingDeque<Work> queue = new LinkedBlockingDeque<>();
  private final Map<Long, PeerCall> calls = new ConcurrentHashMap<>();
  private final AtomicLong lastId = new AtomicLong();
  private final Thread thread;
  private volatile @Nullable Wire wire;
  private volatile Member member;
  private volatile @Nullable InetSocketAddress reached;
  private volatile boolean refused;
  private volatile boolean greeted;
  private volatile boolean distrusted;
  private volatile boolean closed;

  /** What the writing thread does next. */
  private interface Work {
    /**
     * Does it.
     *
     * @param open null when there is no connection
     * @param why there is none
     */
    void run(@Nullable Wire open, String why) throws IOException;
  }

  /** A link that connects when there is something to say. */
  public PeerLink(PeerIdentity caller, Member member, ScheduledExecutorService timer) {
    this(caller, () -> member, timer);
  }

  /** The same to a node that may move. */
  public PeerLink(PeerIdentity caller, Supplier<Member> present, ScheduledExecutorService timer) {
    this(caller, present, timer, MAX_WAITING);
  }

  PeerLink(
      PeerIdentity caller,
      Supplier<Member> present,
      ScheduledExecutorService timer,
      int maxWaiting) {
    this.maxWaiting = maxWaiting;
    this.present = present;
    this.member = present.get();
    this.hello =
        PeerHello.newBuilder()
            .setCluster(caller.cluster())
            .setCaller(caller.self().value())
            .setCallee(member.id().toString())
            .setFormat(PeerIdentity.FORMAT)
            .build();
    this.trust = caller.trust();

    this.timer = timer;
    this.thread = JobThread.daemon("to-" + member.id(), this::run);
    thread.start();
  }

  /** Whether the last connection ended because one end did not trust the other. */
  boolean distrusted() {
    return distrusted;
  }

  String address() {
    return member.address();
  }

  /** Fails after the timeout, with the reason in the message. */
  public CompletableFuture<ByteString> call(String method, ByteString body, Duration timeout) {
    PeerCall call = new PeerCall(member, lastId.incrementAndGet(), method, body);
    if (queue.size() + calls.size() >= maxWaiting) {
      call.fail(maxWaiting + " calls wait for an answer", Arrival.NOT_ARRIVED);
      return call.result();
    }
    queue.add((open, why) -> send(call, open, why));
    if (closed) {
      lose("this node is closing"); // perhaps nobody looks into the queue any more
    }
    expireLater(call, timeout);
    return call.result();
  }

  /**
   * Runs something on the thread that writes, in turn with the calls: calls that it makes leave in
   * their order. It also runs when there is no connection, and its calls fail then.
   */
  public void execute(Runnable task) {
    queue.add(
        (open, why) -> {
          try {
            task.run();
          } catch (RuntimeException e) {
            logger.atError().addKeyValue("node", member.id()).setCause(e).log("a task failed");
          }
        });
  }

  private void expireLater(PeerCall call, Duration timeout) {
    try {
      ScheduledFuture<?> expiry =
          timer.schedule(
              () -> {
                calls.remove(call.id());
                call.expire(timeout);
              },
              timeout.toNanos(),
              TimeUnit.NANOSECONDS);
      var unused = call.result().whenComplete((body, failure) -> expiry.cancel(false));
    } catch (RejectedExecutionException e) {
      call.fail("this node is closing", Arrival.UNKNOWN);
    }
  }

  private void send(PeerCall call, @Nullable Wire open, String why) throws IOException {
    if (open == null) {
      call.fail(why, Arrival.NOT_ARRIVED);
      return;
    }
    calls.put(call.id(), call);
    if (call.begin()) {
      open.write(call.request());
    } else {
      calls.remove(call.id());
    }
  }

  private void run() {
    try {
      while (!closed) {
        queue.putFirst(queue.takeFirst()); // waits until there is something to say
        greeted = false;
        String why;
        try (Wire open = connect()) {
          wire = open;
          write(open);
          why = "this node is closing";
        } catch (IOException e) {
          distrusted = e instanceof DistrustException;
          why = CallFaults.reason(e, member, greeted);
        }
        wire = null;
        lose(why);
        Thread.sleep(PAUSE_MILLIS); // nobody tells when the other node can be reached
      }
    } catch (InterruptedException e) {
      lose("this node is closing");
    }
  }

  private Wire connect() throws IOException {
    member = present.get();
    InetSocketAddress address = new InetSocketAddress(member.host(), member.port());
    if (address.isUnresolved()) {
      throw new UnknownHostException(member.host());
    }
    Socket socket = new Socket();
    try {
      socket.connect(address, CONNECT_MILLIS);
      reached = address;
      // Who belongs to no cluster does not know which node has an address.
      Optional<NodeId> callee =
          hello.getCluster().isEmpty() ? Optional.empty() : Optional.of(member.id());
      Wire open = new Handshake(socket, trust).call(hello, callee);
      open.patience(SILENCE_MILLIS);
      return open;
    } catch (IOException | RuntimeException e) {
      socket.close();
      throw e;
    }
  }

  /** Returns when the link is closed. */
  private void write(Wire open) throws IOException, InterruptedException {
    greeted = true;
    CompletableFuture<IOException> end = new CompletableFuture<>();
    JobThread.daemon("from-" + member.id(), () -> read(open, end)).start();
    while (!closed) {
      if (end.isDone()) {
        throw end.join();
      }
      checkAddress();
      Work next = next(open);
      if (next != null) {
        next.run(open, "");
      }
      if (open.quietMillis() >= PING_MILLIS) {
        open.write(PeerRequest.getDefaultInstance()); // whose answer shows that the other end lives
      }
    }
  }

  /** Another node may have got its former address, and would refuse every call for ever. */
  private void checkAddress() throws IOException {
    boolean doubt = refused;
    refused = false;
    InetSocketAddress now = doubt ? new InetSocketAddress(member.host(), member.port()) : null;
    if (!member.equals(present.get())
        || (now != null && !now.isUnresolved() && !now.equals(reached))) {
      throw new IOException("it has another address now");
    }
  }

  /** Null when there was nothing to do for a while. */
  private @Nullable Work next(Wire open) throws IOException, InterruptedException {
    Work next = queue.poll();
    if (next != null) {
      return next;
    }
    open.flush();
    return queue.poll(PING_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void read(Wire open, CompletableFuture<IOException> end) {
    IOException failure;
    try {
      while (true) {
        PeerReply reply = open.read(PeerReply.parser());
        if (reply.getError().startsWith(PeerService.SOMEBODY_ELSE)) {
          refused = true;
        }
        PeerCall call = calls.remove(reply.getId());
        if (call != null) {
          call.answered(reply);
        }
      }
    } catch (IOException e) {
      failure = e;
    } catch (RuntimeException e) {
      logger.atWarn().addKeyValue("node", member.id()).setCause(e).log("handling an answer failed");
      failure = new IOException(e);
    }
    end.complete(failure);
    execute(() -> {}); // wakes the writing thread
    open.close();
  }

  /** Whoever waits learns that there will be no answer. */
  private void lose(String why) {
    for (Long id : List.copyOf(calls.keySet())) {
      PeerCall call = calls.remove(id);
      if (call != null) {
        call.fail(why, Arrival.UNKNOWN);
      }
    }
    List<Work> left = new ArrayList<>();
    queue.drainTo(left);
    for (Work work : left) {
      try {
        work.run(null, why);
      } catch (IOException e) {
        throw new IllegalStateException("nothing was written", e);
      }
    }
  }

  @Override
  public void close() {
    closed = true;
    thread.interrupt();
    Wire open = wire;
    if (open != null) {
      open.close();
    }
    lose("this node is closing");
  }
}
