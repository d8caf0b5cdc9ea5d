package dev.marmot.directory;

import com.google.protobuf.Empty;
import dev.marmot.proto.v1.DirectoryBlocksReply;
import dev.marmot.proto.v1.DirectoryBlocksRequest;
import dev.marmot.proto.v1.DirectoryCheck;
import dev.marmot.proto.v1.DirectoryComparison;
import dev.marmot.proto.v1.DirectoryReport;
import dev.marmot.proto.v1.ManifestReply;
import dev.marmot.proto.v1.ManifestRequest;
import dev.marmot.proto.v1.StageRequest;
import dev.marmot.raft.PeerMethod;
import java.time.Duration;

/** The calls between nodes that replicate a directory. Stateless. */
final class DirectoryCalls {
  static final PeerMethod<Empty, DirectoryReport> REPORT =
      new PeerMethod<>("directory-report", Empty.parser(), DirectoryReport.parser());
  static final PeerMethod<DirectoryBlocksRequest, DirectoryBlocksReply> BLOCKS =
      new PeerMethod<>(
          "directory-blocks", DirectoryBlocksRequest.parser(), DirectoryBlocksReply.parser());
  static final PeerMethod<StageRequest, Empty> STAGE =
      new PeerMethod<>("directory-stage", StageRequest.parser(), Empty.parser());
  static final PeerMethod<ManifestRequest, ManifestReply> MANIFEST =
      new PeerMethod<>("directory-manifest", ManifestRequest.parser(), ManifestReply.parser());
  static final PeerMethod<Empty, DirectoryCheck> VERIFY =
      new PeerMethod<>("directory-verify", Empty.parser(), DirectoryCheck.parser());

  /** Has the primary check its fast paths. The reply is a position that has all repairs. */
  static final PeerMethod<Empty, DirectoryComparison> COMPARE =
      new PeerMethod<>("directory-compare", Empty.parser(), DirectoryComparison.parser());

  static final Duration TIMEOUT = Duration.ofSeconds(30);

  private DirectoryCalls() {}
}
