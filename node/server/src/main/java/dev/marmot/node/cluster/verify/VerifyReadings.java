package dev.marmot.node.cluster.verify;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.marmot.proto.v1.Fence;
import dev.marmot.proto.v1.VerifyCloseReply;
import dev.marmot.proto.v1.VerifyResendReply;
import dev.marmot.proto.v1.VerifyResendRequest;
import dev.marmot.raft.JobThread;
import dev.marmot.raft.PeerHandler;
import dev.marmot.sqlite.file.codec.ChangeSetCodec;
import dev.marmot.sqlite.file.content.Reading;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's part in comparisons: keeps readings of the file for those under way, hashes them on a
 * thread of its own, and gives them up after a while, since an open reading lets the WAL grow.
 * Thread-safe.
 */
public final class VerifyReadings implements AutoCloseable {
  /** The node that compares recognises this answer, and sets another fence. */
  static final String MISSED_FENCE =
      "cannot compare: this node caught up by a snapshot meanwhile; verify again";

  private static final Logger log = LoggerFactory.getLogger(VerifyReadings.class);
  private static final int MOST = 6;
  private static final int REMEMBERED = 64;
  private static final Duration IDLE = Duration.ofMinutes(2);
  private static final Duration LONGEST = Duration.ofMinutes(30);
  private static final Duration LOOK = Duration.ofSeconds(5);
  private static final Duration STANDSTILL = Duration.ofSeconds(1);

  private final SqliteReplicaStore store;
  private final Supplier<Optional<String>> obstacle;
  private final ScheduledExecutorService thread;

  private volatile Consumer<String> distrustMirror = why -> {};
  private volatile Optional<Path> timeFile = Optional.empty();
  private volatile Latest latest = new Latest(0, System.nanoTime());

  @GuardedBy("this")
  private final Map<String, Session> sessions = new LinkedHashMap<>();

  /** Of comparisons that are over: a node that is late must open nothing for them. */
  @GuardedBy("this")
  private final Map<String, Boolean> over = new LinkedHashMap<>();

  /**
   * @param obstacle why this node applies no rows; empty while it does
   */
  public VerifyReadings(int self, SqliteReplicaStore store, Supplier<Optional<String>> obstacle) {
    this.obstacle = obstacle;
    this.store = store;
    this.thread = JobThread.open("n" + self + "-verify-readings");
    JobThread.repeat(thread, "ending old readings", LOOK, LOOK, this::expire);
  }

  /** Has {@link #latest} outlast the process, as the time at which a file was last modified. */
  public void keepTimeIn(Path file) throws IOException {
    if (!Files.exists(file)) {
      Files.createFile(file);
    }
    long age = System.currentTimeMillis() - Files.getLastModifiedTime(file).toMillis();
    latest = new Latest(0, System.nanoTime() - TimeUnit.MILLISECONDS.toNanos(Math.max(0, age)));
    timeFile = Optional.of(file);
  }

  private static void touch(Path file) {
    try {
      Files.setLastModifiedTime(file, FileTime.from(Instant.now()));
    } catch (IOException e) {
      log.atWarn().setCause(e).log("time of the comparison not saved");
    }
  }

  /** When this node last passed the fence of a comparison, or was first started. */
  public Latest latest() {
    return latest;
  }

  /**
   * A comparison that this node knows of.
   *
   * @param asker the node that compares; 0 for none since the start
   * @param nanos {@link System#nanoTime} of its fence
   */
  public record Latest(int asker, long nanos) {}

  /** A fence was passed. Called on the applier's thread, with the file standing right there. */
  public void fired(Fence fence, long position) {
    if (fence.getVerify().getAsker() != 0) {
      latest = new Latest(fence.getVerify().getAsker(), System.nanoTime());
      timeFile.ifPresent(VerifyReadings::touch);
    }
    if (!fence.hasVerify() || isOver(fence.getId())) {
      return;
    }
    Session session = session(fence.getId());
    try {
      if (!store.schema().pending().isEmpty()) {
        session.hasPendingSchema();
      }
      session.opened(store.openRead());
    } catch (RuntimeException e) { // comparing must never keep a node from replicating
      log.atWarn().addKeyValue("position", position).setCause(e).log("no reading");
      session.failed(e);
    }
  }

  /** Fails the comparisons that wait for a fence: it may be among the entries that were skipped. */
  public synchronized void installed() {
    sessions.values().forEach(it -> it.failed(new IllegalStateException(MISSED_FENCE)));
  }

  /**
   * Has comparisons cover the mirror.
   *
   * @param distrust is told why it has to be made again
   * @return what to call while its file stands at a fence
   */
  public BiConsumer<Fence, Path> coverMirror(Consumer<String> distrust) {
    distrustMirror = distrust;
    return (fence, mirror) -> {
      if (fence.hasVerify() && !isOver(fence.getId())) {
        session(fence.getId()).openedMirror(store.openRead(mirror));
      }
    };
  }

  /** What this node reads for a comparison; empty while it has not got there. */
  synchronized Optional<Reading> reading(String id) {
    return Optional.ofNullable(sessions.get(id)).flatMap(Session::reading);
  }

  private synchronized boolean isOver(String id) {
    return over.containsKey(id);
  }

  /** Otherwise the comparison would wait for a fence that this node cannot reach. */
  private void checkApplies(String id) {
    Optional<String> why = obstacle.get();
    if (why.isPresent() && reading(id).isEmpty()) {
      throw new IllegalStateException(
          "cannot compare: this node applies no rows, because %s; verify again when it is ready"
              .formatted(why.get()));
    }
  }

  private synchronized Session asked(String id) {
    if (over.containsKey(id)) {
      throw new IllegalStateException(
          "cannot compare: this node has cancelled the comparison; verify again");
    }
    return session(id);
  }

  private synchronized Session session(String id) {
    Session known = sessions.get(id);
    if (known != null) {
      return known;
    }
    while (sessions.size() >= MOST) {
      end(sessions.keySet().iterator().next());
    }
    Session session = new Session(thread);
    sessions.put(id, session);
    endIfUnasked(id, Long.MIN_VALUE);
    return session;
  }

  /**
   * A node that catches up passes the fences of comparisons that ended without it. Their readings
   * would stall it: an application's {@code TRUNCATE} checkpoint holds the write lock until they
   * close. A question is sent before its fence, but may queue behind other traffic, so a reading
   * stays for as long as the file advances.
   *
   * @param before the file's position at the previous look
   */
  private synchronized void endIfUnasked(String id, long before) {
    Session session = sessions.get(id);
    if (session == null || session.wasAsked() || thread.isShutdown()) {
      return;
    }
    long position = store.state().position();
    if (position == before) {
      end(id);
    } else {
      var unused =
          thread.schedule(
              () -> endIfUnasked(id, position), STANDSTILL.toNanos(), TimeUnit.NANOSECONDS);
    }
  }

  private synchronized void end(String id) {
    over.put(id, true);
    if (over.size() > REMEMBERED) {
      over.remove(over.keySet().iterator().next());
    }
    Session ended = sessions.remove(id);
    if (ended != null) {
      ended.close();
    }
  }

  private synchronized void expire() {
    List<String> old = new ArrayList<>();
    sessions.forEach(
        (id, session) -> {
          if (session.isOlder(IDLE.toNanos(), LONGEST.toNanos())) {
            old.add(id);
          }
        });
    for (String id : old) {
      log.atInfo().addKeyValue("fence", id).log("comparison cancelled");
      end(id);
    }
  }

  /** What this node answers to the one that compares. */
  public Map<String, PeerHandler> handlers() {
    return Map.ofEntries(
        VerifyCalls.KEYS.by(
            request -> {
              checkApplies(request.getId());
              return asked(request.getId()).ask(reading -> Answers.keys(reading, store.behind()));
            }),
        VerifyCalls.HASHES.by(
            request -> {
              Session session = asked(request.getId());
              return session.ask(reading -> Answers.hashes(reading, session::mirror, request));
            }),
        VerifyCalls.ROWS.by(
            request -> asked(request.getId()).ask(reading -> Answers.rows(reading, request))),
        VerifyCalls.RESEND.by(this::resend),
        VerifyCalls.CLOSE.atOnce(
            request -> {
              end(request.getId());
              if (!request.getMirrorDamage().isEmpty()) {
                distrustMirror.accept(request.getMirrorDamage());
              }
              return VerifyCloseReply.getDefaultInstance();
            }));
  }

  private CompletionStage<VerifyResendReply> resend(VerifyResendRequest request) {
    return CompletableFuture.supplyAsync(
        () -> {
          int rows = store.resend(ChangeSetCodec.decode(request.getKeys().toByteArray()));
          log.atInfo().addKeyValue("rows", rows).log("rows sent again to repair other nodes");
          return VerifyResendReply.newBuilder().setRows(rows).build();
        },
        thread);
  }

  @Override
  public void close() {
    synchronized (this) {
      List.copyOf(sessions.keySet()).forEach(this::end);
      thread.shutdown();
    }
    try {
      if (!thread.awaitTermination(10, TimeUnit.SECONDS)) {
        log.atWarn().log("a reading is still being hashed while the node closes");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
