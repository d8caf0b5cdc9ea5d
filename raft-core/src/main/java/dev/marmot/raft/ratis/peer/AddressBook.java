package dev.marmot.raft.ratis.peer;

import dev.marmot.proto.v1.MemberAddress;
import dev.marmot.proto.v1.PresentAddress;
import dev.marmot.proto.v1.PresentAddresses;
import dev.marmot.raft.Member;
import dev.marmot.raft.RaftOptions;
import dev.marmot.raft.file.DurableFile;
import java.io.IOException;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Where the members are now. Raft knows each by the address that it had when it became one; a
 * member that moves says so itself, with a higher version than before
 * (docs/internals/protocol.md#raft). Thread-safe.
 */
public final class AddressBook {
  private static final Logger log = LoggerFactory.getLogger(AddressBook.class);
  private static final int MOST = 4096;

  private final Path file;
  private volatile PresentAddresses known;

  /** Reads what was known at the last end. */
  public AddressBook(RaftOptions options) throws IOException {
    this.file = options.directory().resolve("addresses");
    PresentAddresses none = PresentAddresses.newBuilder().setCluster(options.cluster()).build();
    known =
        DurableFile.read(
                file,
                PresentAddresses.parser(),
                "delete it, and the node recovers its content from the other nodes")
            .filter(read -> read.getCluster().equals(options.cluster()))
            .orElse(none);
  }

  public PresentAddresses all() {
    return known;
  }

  /**
   * Where a member is now.
   *
   * @param name of that life of it in the raft logs
   * @param otherwise where it is unless it said anything else
   */
  public Member present(String name, Member otherwise) {
    PresentAddress said = known.getByNameMap().get(name);
    return said == null
        ? otherwise
        : new Member(otherwise.id(), said.getAddress().getHost(), said.getAddress().getPort());
  }

  /** This node says where it is. */
  public synchronized void announce(String name, Member self) throws IOException {
    MemberAddress address =
        MemberAddress.newBuilder()
            .setNodeId(self.id().value())
            .setHost(self.host())
            .setPort(self.port())
            .build();
    PresentAddress before = known.getByNameOrDefault(name, PresentAddress.getDefaultInstance());
    if (!before.getAddress().equals(address)) {
      long version = Math.max(before.getVersion() + 1, System.currentTimeMillis());
      learn(
          known.toBuilder()
              .putByName(
                  name, PresentAddress.newBuilder().setAddress(address).setVersion(version).build())
              .build());
    }
  }

  /** Takes over, durably, what is newer in another book of this cluster. */
  public synchronized void learn(PresentAddresses other) throws IOException {
    if (!other.getCluster().equals(known.getCluster())) {
      return;
    }
    PresentAddresses.Builder next = known.toBuilder();
    other
        .getByNameMap()
        .forEach(
            (name, said) -> {
              PresentAddress before = known.getByNameMap().get(name);
              int port = said.getAddress().getPort();
              if (port > 0
                  && port <= 0xffff
                  && (before == null
                      ? next.getByNameCount() < MOST
                      : said.getVersion() > before.getVersion())) {
                next.putByName(name, said);
                if (before != null) {
                  log.atInfo()
                      .addKeyValue("node", name)
                      .addKeyValue("host", said.getAddress().getHost())
                      .addKeyValue("port", port)
                      .log("a node has moved");
                }
              }
            });
    PresentAddresses now = next.build();
    if (!now.equals(known)) {
      DurableFile.write(file, now.toByteArray());
      known = now;
    }
  }
}
