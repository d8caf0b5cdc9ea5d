package dev.marmot.node.replication.mirror;

import dev.marmot.node.replication.apply.MirrorGate.Lack;
import java.util.Optional;
import java.util.OptionalLong;

/** What a node's mirror can do now. Immutable. */
sealed interface MirrorState {
  MirrorState APPLYING = new Applying();
  MirrorState COMING = new Coming();

  /** Why the file cannot follow it; empty if it can. */
  Optional<Lack> lack();

  /** It is open, and applies the order log. */
  record Applying() implements MirrorState {
    @Override
    public Optional<Lack> lack() {
      return Optional.empty();
    }
  }

  /** It is being made or replaced, and captures wait for it. */
  record Coming() implements MirrorState {
    @Override
    public Optional<Lack> lack() {
      return Optional.of(new Lack("its mirror is being made", false, OptionalLong.empty(), 0));
    }
  }

  /** It is kept, and still supplies before-images, but its disk refuses writes. */
  record Suspended(String why) implements MirrorState {
    @Override
    public Optional<Lack> lack() {
      return Optional.of(new Lack(why, false, OptionalLong.empty(), 0));
    }
  }

  /** The node has none that applies, and tries again after a pause. */
  record Missing(String why) implements MirrorState {
    @Override
    public Optional<Lack> lack() {
      return Optional.of(new Lack(why, true, OptionalLong.empty(), 0));
    }
  }

  /**
   * Only a snapshot or a seed gives the node one. A mirror that is still open only supplies
   * before-images. See {@link Lack} for the components.
   */
  record AwaitsSnapshot(String why, long position, int author) implements MirrorState {
    @Override
    public Optional<Lack> lack() {
      return Optional.of(new Lack(why, true, OptionalLong.of(position), author));
    }
  }
}
