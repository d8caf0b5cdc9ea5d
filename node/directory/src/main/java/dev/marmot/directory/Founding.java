package dev.marmot.directory;

import com.dynatrace.hash4j.hashing.HashStream128;
import com.dynatrace.hash4j.hashing.Hashing;
import com.google.protobuf.ByteString;
import dev.marmot.proto.v1.DirectoryReport;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Decides whose files a new cluster begins with. No node changes a file before the first cut. */
final class Founding {
  private final ReplicaParts parts;
  private final Survey survey;
  private DirectoryReport own = DirectoryReport.getDefaultInstance();
  private Verdict verdict = Verdict.waiting("it is reading its directory");

  /**
   * Immutable.
   *
   * @param obstacle why this node cannot be the first primary
   * @param problem why no node can
   */
  record Verdict(Optional<String> obstacle, Optional<String> problem) {
    static final Verdict MAY_BEGIN = new Verdict(Optional.empty(), Optional.empty());

    static Verdict waiting(String why) {
      return new Verdict(Optional.of(why), Optional.empty());
    }

    static Verdict stuck(String why) {
      return new Verdict(Optional.of(why), Optional.of(why));
    }
  }

  Founding(ReplicaParts parts) {
    this.parts = parts;
    this.survey = new Survey(parts);
  }

  void step() throws IOException {
    SortedMap<Integer, DirectoryReport> all = new TreeMap<>(survey.reports());
    boolean compared =
        parts.options().seed() == 0
            && all.values().stream().anyMatch(other -> other.getFiles() > 0);
    if (!own.getScanned()
        || parts.watcher().hasEvents()
        || (compared && own.getDigest().isEmpty())) {
      own = DirectoryReport.getDefaultInstance();
      parts.watcher().rescan();
      own = scan(parts.watcher().drain().paths(), compared);
    }
    all.put(parts.options().self(), own);
    verdict = decide(parts.options().self(), parts.host().otherServers(), all);
  }

  DirectoryReport report() {
    return own;
  }

  Verdict verdict() {
    return verdict;
  }

  /** It reads the content only if another node has files too. */
  private DirectoryReport scan(Set<String> paths, boolean compared) throws IOException {
    FileTree tree = parts.tree();
    HashStream128 digest = Hashing.xxh3_128().hashStream();
    long files = 0;
    for (String path : new TreeSet<>(paths)) {
      if (tree.is(path, FileStat.Type.LINK)) {
        digest.putString(path).putString(tree.target(path));
        files++;
      } else if (tree.is(path, FileStat.Type.FILE) && !DatabaseFiles.isSidecar(tree, path)) {
        if (compared) {
          hashContent(digest.putString(path), path);
        }
        files++;
      }
    }
    return DirectoryReport.newBuilder()
        .setScanned(true)
        .setFiles(files)
        .setDigest(compared ? FileBlocks.bytes(digest.get()) : ByteString.EMPTY)
        .setSeed(parts.options().seed())
        .build();
  }

  private void hashContent(HashStream128 digest, String path) throws IOException {
    FileTree tree = parts.tree();

    try (FileContent content = FileContent.open(tree, path)) {
      for (long block = 0; block < content.blocks(); block++) {
        digest.putByteArray(content.read(block));
      }
    } catch (AccessDeniedException e) {
      tree.unreadable(path);
    }
  }

  /** Pure function. */
  static Verdict decide(int self, List<Integer> others, SortedMap<Integer, DirectoryReport> all) {
    if (all.values().stream().anyMatch(report -> report.getCuts() > 0)) {
      return Verdict.waiting("it has not received the cluster's files yet");
    }
    List<Integer> silent =
        others.stream()
            .filter(
                node -> !all.getOrDefault(node, DirectoryReport.getDefaultInstance()).getScanned())
            .toList();
    if (!silent.isEmpty()) {
      return Verdict.waiting(
          "node %d has not said what its directory holds".formatted(silent.get(0)));
    }
    List<Integer> seeds =
        all.values().stream()
            .map(DirectoryReport::getSeed)
            .filter(id -> id != 0)
            .distinct()
            .toList();
    if (seeds.size() > 1 || !all.keySet().containsAll(seeds)) {
      return Verdict.stuck(
          "--seed-from must name one server, but names %s; restart the nodes with the same value"
              .formatted(seeds));
    }
    SortedMap<Integer, DirectoryReport> filled = new TreeMap<>(all);
    filled.values().removeIf(report -> report.getFiles() == 0);
    if (seeds.isEmpty()
        && filled.size() > 1
        && filled.values().stream().anyMatch(report -> report.getDigest().isEmpty())) {
      return Verdict.waiting("the nodes are comparing their directories");
    } else if (seeds.isEmpty()
        && filled.values().stream().map(DirectoryReport::getDigest).distinct().count() > 1) {
      return Verdict.stuck(
          "the directories differ (%s); choose one, and restart any node with --seed-from and its id; the other nodes then set their files aside"
              .formatted(
                  filled.entrySet().stream()
                      .map(
                          one ->
                              "files on node %d: %,d"
                                  .formatted(one.getKey(), one.getValue().getFiles()))
                      .collect(Collectors.joining(", "))));
    }
    boolean chosen =
        seeds.isEmpty() ? filled.isEmpty() || filled.containsKey(self) : seeds.contains(self);
    return chosen ? Verdict.MAY_BEGIN : Verdict.waiting("another node has the first files");
  }
}
