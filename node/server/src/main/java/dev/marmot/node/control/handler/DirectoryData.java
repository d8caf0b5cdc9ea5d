package dev.marmot.node.control.handler;

import dev.marmot.directory.DirectoryView;
import dev.marmot.node.backup.feed.DirectoryArchive;
import dev.marmot.node.common.text.Escapes;
import dev.marmot.node.control.directory.ReplicatedDirectory;
import dev.marmot.node.failover.primary.Primaries;
import dev.marmot.node.replication.lease.Lease;
import dev.marmot.proto.v1.DirectoryStatus;
import dev.marmot.proto.v1.NodeSummary;
import dev.marmot.proto.v1.PrimaryReply;
import dev.marmot.proto.v1.StatusReply;
import dev.marmot.raft.LogStatus;
import dev.marmot.raft.RaftNode;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/** The directory of a node, and the application that runs on it. Thread-safe. */
public final class DirectoryData implements MemberData {
  /** For the size of the Raft logs, the folder of each is read. */
  private static final long FRESH_SIZE_MILLIS = 10_000;

  final ReplicatedDirectory directory;
  final Primaries primaries;
  final DirectoryArchive archive;
  private final RaftNode raft;
  private final Served served;

  /** The size of the states before restores, which count as set aside. */
  private final LongSupplier keptBytes;

  private volatile long raftBytes;
  private volatile long measureAt;

  public DirectoryData(
      RaftNode raft,
      ReplicatedDirectory directory,
      Primaries primaries,
      Served served,
      DirectoryArchive archive,
      LongSupplier keptBytes) {
    this.keptBytes = keptBytes;
    this.archive = archive;
    this.raft = raft;
    this.directory = directory;
    this.primaries = primaries;
    this.served = served;
  }

  @Override
  public String readyMessage() {
    return "replicating";
  }

  @Override
  public long position() {
    return directory.position();
  }

  @Override
  public long raftBytes() {
    if (raftBytes == 0 || Lease.now() >= measureAt) {
      measureAt = Lease.now() + FRESH_SIZE_MILLIS;
      raftBytes = raft.status().stream().map(LogStatus::log).mapToLong(raft::bytes).sum();
    }
    return raftBytes;
  }

  @Override
  public List<String> obstacles() {
    DirectoryView view = directory.view();
    Optional<String> starting =
        Optional.of("it is catching up with the order log").filter(why -> !view.caughtUp());
    return raft.status().isEmpty()
        ? List.of()
        : Stream.of(
                directory.error(),
                view.problem().or(() -> starting),
                primaries.awaitsFirst(),
                served.obstacle())
            .flatMap(Optional::stream)
            .map(Escapes::line)
            .toList();
  }

  @Override
  public List<String> warnings() {
    return Stream.of(directory.warnings().stream(), served.warnings().stream(), archive.warnings())
        .flatMap(Function.identity())
        .toList();
  }

  @Override
  public void describe(NodeSummary.Builder summary) {
    served.describe(summary);
    summary
        .setDirectory(totals())
        .setRole(primaries.view().role().name())
        .setDatabaseBytes(directory.view().totals().getBytes());
  }

  @Override
  public void describe(StatusReply.Builder status) {
    status
        .setDirectory(totals())
        .setLastError(directory.error().map(Escapes::line).orElse(""))
        .setPrimary(primary());
  }

  PrimaryReply.Builder primary() {
    return PrimaryCalls.describe(primaries.view()).setStandbyWrites("refuse");
  }

  private DirectoryStatus.Builder totals() {
    DirectoryStatus totals = directory.view().totals();
    return totals.toBuilder()
        .setSetAsideBytes(totals.getSetAsideBytes() + keptBytes.getAsLong())
        .setBackupMillis(archive.backupMillis());
  }
}
