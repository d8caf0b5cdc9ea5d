/**
 * The files by which nodes and people are recognised: certificates, the cluster secret, users. Each
 * is read again when it changes ({@link dev.marmot.node.common.trust.Watched}), on the thread of
 * whoever asks.
 */
@NullMarked
package dev.marmot.node.common.trust;

import org.jspecify.annotations.NullMarked;
