package dev.marmot.node.format;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.marmot.proto.v1.Formats;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerIdentity;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The format that the cluster uses: the newest one that all members have reported at one time. It
 * never decreases, and it is on disk before anything uses it. Thread-safe.
 */
public final class ClusterFormat {
  /** The newest format that this version reads and writes. */
  public static final int SUPPORTED = PeerIdentity.FORMAT;

  /**
   * The format of the one release that can run beside this version. A new node begins with it,
   * since its cluster may still have members of that release.
   */
  public static final int PREDECESSOR = 5;

  /** The first format in which the mirror decides constraints. */
  public static final int DECIDING = 6;

  /** The first format in which the large files of a directory travel beside the Raft logs. */
  public static final int STAGING = 6;

  /** The format of the one release that shares this transport and reports no format. */
  private static final int UNREPORTED = 2;

  private static final Logger log = LoggerFactory.getLogger(ClusterFormat.class);

  private final Storage storage;
  private volatile int current;

  /** Of the members that answer now: one that is away may return with another version. */
  @GuardedBy("this")
  private final Map<NodeId, Integer> reported = new HashMap<>();

  /** Keeps the format across restarts. */
  @FunctionalInterface
  public interface Storage {
    /** Returns when the format is on disk. */
    void store(int format) throws IOException;
  }

  /**
   * @param stored what the storage holds; see {@link #opening}
   */
  public ClusterFormat(int stored, Storage storage) {
    this.current = stored;
    this.storage = storage;
  }

  public int current() {
    return current;
  }

  /** Whether the mirror decides constraints: from format 6 on, no node repairs them. */
  public boolean decides() {
    return current >= DECIDING;
  }

  /**
   * The format in which a node opens a directory that has recorded this one. A cluster from before
   * the predecessor switches at once, which keeps its upgraded nodes apart from the others.
   */
  public static int opening(int recorded) {
    return recorded < PREDECESSOR ? SUPPORTED : recorded;
  }

  /** What this node reports to the others. */
  public Formats report() {
    return Formats.newBuilder().setSupported(SUPPORTED).setCluster(current).build();
  }

  /** The newest format of a node that reported this number. */
  public static int supportedBy(int reported) {
    return reported == 0 ? UNREPORTED : reported;
  }

  /** Why a node that reported this number cannot be a member; empty if it can. */
  public Optional<String> refusal(int node, int reported) {
    return refusal(node, supportedBy(reported), current);
  }

  /** Why a node cannot be a member of a cluster of this format; empty if it can. */
  public static Optional<String> refusal(int node, int supported, int cluster) {
    return supported >= cluster
        ? Optional.empty()
        : Optional.of(
            ("the version of node %d is incompatible: it supports format %d, and the cluster uses"
                    + " format %d; upgrade node %d")
                .formatted(node, supported, cluster, node));
  }

  /** A member of this cluster has answered. */
  public synchronized void heard(NodeId member, int supported) {
    reported.put(member, supportedBy(supported));
  }

  /** Another member reports that the cluster uses this format. */
  public void follow(int cluster) {
    raise(Math.min(cluster, SUPPORTED));
  }

  /** A member has not answered. */
  public synchronized void silent(NodeId member) {
    reported.remove(member);
  }

  /** Switches to the newest format that this node and all other members support. */
  public synchronized void advance(Collection<NodeId> others) {
    raise(others.stream().mapToInt(this::reportedBy).reduce(SUPPORTED, Math::min));
  }

  private synchronized int reportedBy(NodeId member) {
    return reported.getOrDefault(member, 0);
  }

  private synchronized void raise(int format) {
    if (format <= current) {
      return;
    }
    try {
      storage.store(format);
    } catch (IOException e) {
      throw new UncheckedIOException(
          "cannot record that the cluster uses format %d: %s; free space or fix the permissions"
              .formatted(format, e.getMessage()),
          e);
    }
    current = format;
    log.atInfo().addKeyValue("format", format).log("cluster format raised");
  }
}
