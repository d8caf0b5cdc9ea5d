/** The setup of Vert.x that the control API, the proxy and the sample application share. */
@NullMarked
package dev.marmot.node.common.http;

import org.jspecify.annotations.NullMarked;
