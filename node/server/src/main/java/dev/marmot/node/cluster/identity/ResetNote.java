package dev.marmot.node.cluster.identity;

/** What a node does at its next start with a file that changed under it. */
public enum ResetNote {
  /** The cluster's rows replace the file's. */
  TO_CLUSTER;

  static ResetNote parse(String text) {
    if (!text.equals(TO_CLUSTER.toString())) {
      throw new IllegalArgumentException(
          "this version cannot perform the reset `%s` (to give all nodes the rows of a file, use `marmot restore FILE`)"
              .formatted(text.replace('\n', ' ')));
    }
    return TO_CLUSTER;
  }

  @Override
  public String toString() {
    return "to-cluster";
  }
}
