/**
 * {@code marmot bench}: what a cluster of real processes does on this machine, each figure beside
 * what the machine could do at best. {@code Bench} runs the scenarios; each is a class of its own
 * that works on a {@code Rig}.
 */
@NullMarked
package dev.marmot.node.control.bench;

import org.jspecify.annotations.NullMarked;
