package dev.marmot.node.backup.store;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** A store in memory, of which one request goes wrong. Confined to one thread. */
final class FaultyStore implements ObjectStore {
  /** What happens to the files that a fault hits. */
  enum Way {
    /** The request skips them, and reports an error. */
    FAILS,
    /** The request does all its work, and reports an error. */
    FAILS_AFTERWARDS,
    /** They are not listed, not found or not deleted, without an error. */
    OMITS,
    /** They are listed or read with half of their bytes. */
    TRUNCATES,
    /** A listing is an old one, and a read gets the reply to the read before it. */
    REPEATS
  }

  /** Which later requests go wrong too. */
  enum Extent {
    NONE,
    OF_ITS_KIND,
    ALL
  }

  /** The requests count from 0. */
  record Fault(int request, Way way, Extent extent, Set<String> victims) {
    static final Fault NONE = new Fault(Integer.MAX_VALUE, Way.FAILS, Extent.NONE, Set.of());
  }

  private final Map<String, byte[]> files;
  private final Map<String, byte[]> deletedBefore;
  private final Fault fault;
  private final List<String> requests = new ArrayList<>();
  private byte[] lastRead = new byte[0];

  FaultyStore(Map<String, byte[]> files, Map<String, byte[]> deletedBefore, Fault fault) {
    this.files = new TreeMap<>(files);
    this.deletedBefore = new TreeMap<>(deletedBefore);
    this.fault = fault;
  }

  Map<String, byte[]> files() {
    return files;
  }

  List<String> requests() {
    return requests;
  }

  private boolean goes(Way way) {
    int current = requests.size() - 1;
    return way == fault.way()
        && current >= fault.request()
        && switch (fault.extent()) {
          case NONE -> current == fault.request();
          case OF_ITS_KIND -> requests.get(current).equals(requests.get(fault.request()));
          case ALL -> true;
        };
  }

  private boolean hits(String name, Way... ways) {
    return fault.victims().contains(name) && Arrays.stream(ways).anyMatch(this::goes);
  }

  private void reply() throws IOException {
    if (goes(Way.FAILS) || goes(Way.FAILS_AFTERWARDS)) {
      throw new IOException("502 Bad Gateway");
    }
  }

  private byte[] content(String name, byte[] whole) {
    return hits(name, Way.TRUNCATES) ? Arrays.copyOf(whole, whole.length / 2) : whole;
  }

  @Override
  public Map<String, Long> list() throws IOException {
    requests.add("list");
    Map<String, Long> sizes = new TreeMap<>();
    files.forEach((name, whole) -> sizes.put(name, (long) content(name, whole).length));
    sizes.keySet().removeIf(name -> hits(name, Way.OMITS, Way.REPEATS));
    if (goes(Way.REPEATS)) {
      deletedBefore.forEach((name, whole) -> sizes.put(name, (long) whole.length));
    }
    reply();
    return sizes;
  }

  @Override
  public Path get(List<String> names, Path scratch) throws IOException {
    requests.add("get");
    for (String name : names) {
      byte[] whole = files.get(name);
      if (whole != null && !hits(name, Way.OMITS)) {
        boolean repeats = hits(name, Way.REPEATS) && requests.size() - 1 == fault.request();
        Files.createDirectories(scratch.resolve(name).resolveSibling(""));
        Files.write(scratch.resolve(name), repeats ? lastRead : content(name, whole));
        lastRead = whole;
      }
    }
    reply();
    return scratch;
  }

  @Override
  public void delete(List<String> names) throws IOException {
    requests.add("delete");
    for (String name : names) {
      if (files.containsKey(name) && !hits(name, Way.OMITS, Way.FAILS)) {
        deletedBefore.put(name, files.remove(name));
      }
    }
    reply();
  }

  /** As WebDAV does when its listing of the folder is short. */
  @Override
  public void removeEmptyFolders(String folder) throws IOException {
    requests.add("remove");
    List<String> inside =
        files.keySet().stream().filter(it -> it.startsWith(folder + "/")).toList();
    if (inside.stream().allMatch(name -> hits(name, Way.OMITS))) {
      inside.forEach(files::remove);
    }
    reply();
  }

  @Override
  public void put(String name, Path file) {
    throw new AssertionError("neither a pruning nor a restore writes " + name);
  }
}
