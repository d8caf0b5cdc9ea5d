package dev.marmot.directory;

import com.google.protobuf.ByteString;
import dev.marmot.proto.v1.FileEntry;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Guesses which files of the manifest have got other paths. A wrong guess only costs time, because
 * the file is then compared like any other. Stateless.
 */
final class Renames {
  private Renames() {}

  /** What a file is recognized by. Immutable. */
  private record Traits(
      String path, boolean database, long firstBlock, long length, long modified) {
    String name() {
      return path.substring(path.lastIndexOf('/') + 1);
    }
  }

  /** The most telling ones first. A file may have grown, and a database changes its first page. */
  private static final List<Function<Traits, Object>> KEYS =
      List.of(
          file -> List.of(file.firstBlock(), file.length(), file.modified(), file.name()),
          file -> List.of(file.firstBlock(), file.length(), file.modified()),
          Traits::firstBlock,
          file -> file.database() ? file.name() : "/" + file.path());

  /** For each new path the former one, among paths that were created, removed or renamed. */
  static SortedMap<String, String> among(Collection<String> paths, FileTree tree, Manifest manifest)
      throws IOException {
    Map<String, Traits> sources = new TreeMap<>();
    List<String> arrived = new ArrayList<>();
    for (String path : paths) {
      Optional<Manifest.Item> known =
          manifest.find(path).filter(item -> FileBlocks.count(item.entry()) > 0);
      FileEntry entry = known.map(Manifest.Item::entry).orElse(FileEntry.getDefaultInstance());
      Optional<FileStat> stat;
      try {
        stat =
            tree.stat(path)
                .filter(found -> found.type() == FileStat.Type.FILE && found.length() > 0);
      } catch (AccessDeniedException e) {
        continue; // reading it reports that
      }
      if (stat.filter(
              now ->
                  now.length() == entry.getLength() && now.modified() == entry.getModifiedNanos())
          .isEmpty()) {
        known.ifPresent(
            item ->
                sources.put(
                    path,
                    new Traits(
                        path,
                        item.kind() == FileEntry.Kind.DATABASE,
                        shortened(manifest.hash(item.id(), 0)),
                        entry.getLength(),
                        entry.getModifiedNanos())));
        stat.ifPresent(now -> arrived.add(path));
      }
    }
    Map<String, Traits> targets = new TreeMap<>();
    for (String path : sources.isEmpty() ? List.<String>of() : arrived) {
      read(tree, path).ifPresentOrElse(file -> targets.put(path, file), () -> sources.remove(path));
    }
    SortedMap<String, String> pairs = new TreeMap<>();
    KEYS.forEach(key -> match(sources, targets, key, pairs));
    return pairs;
  }

  private static void match(
      Map<String, Traits> sources,
      Map<String, Traits> targets,
      Function<Traits, Object> key,
      Map<String, String> pairs) {
    Map<Object, Deque<String>> free = new HashMap<>();
    for (Traits source : List.copyOf(sources.values())) {
      Traits there = targets.get(source.path());
      if (there != null && key.apply(there).equals(key.apply(source))) {
        sources.remove(source.path());
        targets.remove(source.path());
      } else if (!targets.isEmpty()) {
        free.computeIfAbsent(key.apply(source), any -> new ArrayDeque<>(1)).add(source.path());
      }
    }
    for (Traits target : List.copyOf(targets.values())) {
      Optional.ofNullable(free.get(key.apply(target)))
          .map(Deque::poll)
          .ifPresent(
              source -> {
                pairs.put(target.path(), source);
                sources.remove(source);
                targets.remove(target.path());
              });
    }
  }

  private static Optional<Traits> read(FileTree tree, String path) throws IOException {
    Optional<Integer> pageSize =
        DatabaseFiles.header(tree, path).map(DatabaseFiles.Header::pageSize);
    try (FileContent file =
        FileContent.plain(tree.resolve(path), pageSize.orElse(FileBlocks.FILE_BLOCK_BYTES))) {
      return Optional.of(
          new Traits(
              path,
              pageSize.isPresent(),
              shortened(FileBlocks.hash(file.read(0))),
              file.length(),
              FileStat.of(tree.resolve(path)).modified()));
    } catch (NoSuchFileException | AccessDeniedException e) {
      return Optional.empty(); // reading it reports that
    }
  }

  private static long shortened(ByteString hash) {
    return hash.isEmpty() ? 0 : hash.asReadOnlyByteBuffer().getLong();
  }
}
