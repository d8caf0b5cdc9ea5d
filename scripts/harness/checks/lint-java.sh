#!/usr/bin/env bash
# The static checks of Java. Modules build one after another, so two builds at once keep two cores busy.
set -euo pipefail
cd "$(dirname "$0")/../../.."

# Maven would not analyse the classes that an ordinary build has compiled already.
find raft-core sqlite-cdc node -path '*/target/*classes/*.class' -delete

failed=0
mvn -B -q spotless:check checkstyle:check "$@" &
# Not -q, which would hide the warnings that fail the build.
mvn -B -Dorg.slf4j.simpleLogger.defaultLogLevel=warn -Plint test-compile "$@" || failed=1
wait $! || failed=1
exit $failed
