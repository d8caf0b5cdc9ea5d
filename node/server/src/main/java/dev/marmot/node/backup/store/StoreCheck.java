package dev.marmot.node.backup.store;

import dev.marmot.raft.file.FileTrees;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Reads the newest restore point of a history back. It checks the size of each file that the point
 * needs, and the content of as many as the budget allows, drawn anew each time. Immutable.
 *
 * @param beside a folder for downloads
 */
public record StoreCheck(Archive archive, Path beside) {
  private static final long BUDGET_BYTES = 1 << 30;
  private static final int GROUP_FILES = 500;

  /** A file of the store is lost or damaged, as opposed to a store that does not answer. */
  public static final class DamagedFileException extends IOException {
    private static final long serialVersionUID = 1L;

    private final boolean shared;

    DamagedFileException(String file, String fault) {
      super(file + " " + fault);
      this.shared = StoredChunk.parse(file).isPresent();
    }

    /** Whether a later snapshot might use that file again. */
    public boolean isShared() {
      return shared;
    }
  }

  /** Throws with the first fault. */
  public void run(String history) throws IOException {
    Holdings holdings = archive.holdings();
    StoredFile snapshot =
        holdings
            .newest(it -> it.history().equals(history))
            .orElseThrow(() -> new DamagedFileException(history, "has no stored snapshot"));
    try {
      check(holdings, snapshot);
    } catch (DamagedFileException e) {
      if (archive.holdings().snapshots().contains(snapshot)) {
        throw e;
      }
      run(history); // it was pruned meanwhile
    }
  }

  private static StoredSnapshot describe(StoredFile snapshot, Path file) throws IOException {
    try {
      return StoredSnapshot.readIntact(snapshot.history(), file);
    } catch (IOException e) {
      throw new DamagedFileException(snapshot.name(), "cannot be used: " + e.getMessage());
    }
  }

  private void check(Holdings holdings, StoredFile snapshot) throws IOException {
    String history = snapshot.history();
    StoredSnapshot known =
        archive
            .read(snapshot.name(), file -> describe(snapshot, file))
            .orElseThrow(() -> new DamagedFileException(snapshot.name(), "is missing"));
    Map<String, Long> needed = new HashMap<>();
    known.packed().keySet().forEach(name -> needed.put(history + "/" + name, 0L));
    known.chunks().forEach(it -> needed.put(it.name(), holdings.chunks().getOrDefault(it, 0L)));
    holdings.sizes().entrySet().stream()
        .filter(it -> it.getKey().isPartOf(snapshot))
        .forEach(it -> needed.put(it.getKey().name(), it.getValue()));
    holdings
        .chain(snapshot)
        .forEach(it -> needed.put(it.name(), holdings.sizes().getOrDefault(it, 0L)));
    if (holdings.parts(snapshot).size() < snapshot.number()) {
      throw new DamagedFileException(snapshot.name(), "lacks a part");
    } else if (holdings.reach(snapshot) < holdings.end(history)) {
      throw new DamagedFileException(
          history, "lacks the changes after position " + holdings.reach(snapshot));
    }
    // A damaged chunk matters most, since the next snapshot must then share none.
    Optional<Map.Entry<String, String>> fault =
        faults(needed, known).entrySet().stream()
            .max(Comparator.comparing(it -> StoredChunk.parse(it.getKey()).isPresent()));
    if (fault.isPresent()) {
      throw new DamagedFileException(fault.get().getKey(), fault.get().getValue());
    }
  }

  /**
   * What is wrong with some files of a snapshot, by their names.
   *
   * @param listed their sizes in the listing; 0 for those that it lacks
   */
  Map<String, String> faults(Map<String, Long> listed, StoredSnapshot known) throws IOException {
    Map<String, String> faults = new TreeMap<>();
    List<Map.Entry<String, Long>> files = new ArrayList<>(listed.entrySet());
    Collections.shuffle(files);
    List<String> group = new ArrayList<>();
    long read = 0;
    long grouped = 0;
    for (Map.Entry<String, Long> file : files) {
      long size = file.getValue();
      if (!known.fits(file.getKey(), size)) {
        faults.put(file.getKey(), "is missing or truncated");
      } else if (read < BUDGET_BYTES) {
        group.add(file.getKey());
        read += size;
        grouped += size;
      }
      if (grouped >= Archive.PART_BYTES || group.size() == GROUP_FILES) {
        read(group, known, faults);
        group.clear();
        grouped = 0;
      }
    }
    read(group, known, faults);
    return faults;
  }

  private void read(List<String> names, StoredSnapshot known, Map<String, String> faults)
      throws IOException {
    if (names.isEmpty()) {
      return;
    }
    Path scratch = Files.createDirectories(beside.resolve("checked"));
    try {
      Path root = archive.store().get(names, scratch);
      for (String name : names) {
        try {
          read(root.resolve(name), known.packed(name));
        } catch (IOException e) {
          faults.put(name, "cannot be used: " + e.getMessage());
        }
      }
    } finally {
      FileTrees.delete(scratch);
    }
  }

  /** Changes, and the files of earlier releases, have only the checksums inside them. */
  private void read(Path file, Optional<Packed> recorded) throws IOException {
    if (recorded.isPresent()) {
      if (!recorded.get().equals(Packed.of(file))) {
        throw new IOException("it is damaged");
      }
    } else if (archive.packing().opensOwnFiles()
        && file.toString().endsWith(archive.packing().suffix())) {
      try (InputStream in = archive.packing().unpack(file)) {
        in.transferTo(OutputStream.nullOutputStream());
      }
    }
  }
}
