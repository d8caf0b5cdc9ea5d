package dev.marmot.node.replication.lease;

/**
 * The rules of the lease that a simulation can leave out (docs/internals/protocol.md#the-lease).
 */
public enum LeaseRule {
  /** A voter grants the lease to one node at a time. */
  ONE_HOLDER,
  /** A voter that starts has forgotten its grant, and waits until that has expired. */
  WAIT_AFTER_START,
  /** The holder counts from when it asked. */
  COUNT_FROM_REQUEST,
  /** A release does not revoke a later grant. */
  RELEASE_IN_ORDER,
  /** A grant that was asked for before a release does not count after it. */
  FORGET_RELEASED
}
