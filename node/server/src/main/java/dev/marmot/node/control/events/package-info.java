/** What happened on this node lately: {@code EventLog} keeps what the node logged. */
@NullMarked
package dev.marmot.node.control.events;

import org.jspecify.annotations.NullMarked;
