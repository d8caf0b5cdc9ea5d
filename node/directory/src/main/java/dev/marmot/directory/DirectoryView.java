package dev.marmot.directory;

import dev.marmot.proto.v1.DirectoryState;
import dev.marmot.proto.v1.DirectoryStatus;
import java.util.List;
import java.util.Optional;

/**
 * How a node's directory stands. Immutable.
 *
 * @param state what the node has read of the order log
 * @param position up to where its files have followed that
 * @param caughtUp it has read what was committed before its start
 * @param serving it is the primary, and changes of its files replicate
 * @param obstacle why it cannot become the primary now
 * @param fault why it cannot remain the primary
 * @param shortage why it should hand that role to a node with more room
 * @param problem why it does not replicate
 */
public record DirectoryView(
    DirectoryState state,
    long position,
    boolean caughtUp,
    boolean serving,
    Optional<String> obstacle,
    Optional<String> fault,
    Optional<String> shortage,
    Optional<String> problem,
    List<String> warnings,
    DirectoryStatus totals) {}
