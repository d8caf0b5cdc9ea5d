/**
 * Finding the other nodes by the DNS or a file: before the start ({@link
 * dev.marmot.node.cluster.discovery.Discovery}), and on a thread of its own while one is missed.
 */
@NullMarked
package dev.marmot.node.cluster.discovery;

import org.jspecify.annotations.NullMarked;
