#!/usr/bin/env bash
# Installs the library into a temporary Maven repository, then builds and runs an application outside the checkout
# that has its own sqlite-jdbc, Logback and Guava. Arguments go to the build of Marmot.
set -euo pipefail
shopt -s nullglob
cd "$(dirname "$0")/../../.."
fail() { echo "embedding: $1" >&2; exit 1; }
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# Everything but Marmot is shared with the user's repository.
mkdir -p "$work/repository/dev"
for group in ~/.m2/repository/* ~/.m2/repository/dev/*; do
  name=${group#~/.m2/repository/}
  case $name in dev | dev/marmot) ;; *) ln -s "$group" "$work/repository/$name" ;; esac
done
maven=(mvn -B -q "-Dmaven.repo.local=$work/repository")
"${maven[@]}" install dependency:build-classpath -Dmdep.outputFile=target/runtime-path -DincludeScope=runtime \
  -Dmaven.test.skip=true -DskipITs "$@"

installed=("$work"/repository/dev/marmot/marmot-node/*/)
version=$(basename "${installed[0]}")
library=${installed[0]}marmot-node-$version
has() { jar tf "$1" | grep -cE "$2" >/dev/null; }
has "$library-sources.jar" /Marmot.java || fail "the sources jar lacks the API"
has "$library-javadoc.jar" /Marmot.html || fail "the Javadoc jar lacks the API"

cp -r scripts/harness/embedding "$work/shop"
tr : '\n' <node/server/target/runtime-path >"$work/tested"
cd "$work/shop"
"${maven[@]}" "-Dmarmot.version=$version" compile dependency:build-classpath -Dmdep.outputFile=path -DincludeScope=runtime
tr : '\n' <path >jars
! grep -E '/(picocli|jul-to-slf4j|ratis-[a-z-]+)/' jars || fail "the application got libraries of the program"
# Maven does not pass on the versions that our parent POM manages.
! grep -vE '/(dev/marmot|logback|guava|xerial|checkerframework|j2objc)/' jars | grep -vxFf "$work/tested" ||
  fail "the application got other versions than Marmot is tested with; name these in node/server/pom.xml"
while read -r jar; do
  ! jar tf "$jar" | grep -vE '/$|^(dev/marmot/|META-INF/|pane/|google/api/|ratis-version)' || fail "$jar has foreign files"
done < <(grep /dev/marmot/ jars)

timeout 120 java -XX:TieredStopAtLevel=1 -cp "$(cat path):src:target/classes" Shop >log 2>&1 ||
  fail "the application failed or did not end: $(cat log)"
for line in 'Shop node 2 has hello' 'Shop SQLite 3.51.3' 'Shop uses guava-32.1.3-jre.jar' \
  'Shop uses logback-classic-1.5.38.jar' '[shop] INFO dev.marmot.'; do
  grep -qF "$line" log || fail "the log lacks \"$line\": $(cat log)"
done
! grep -E '^[0-9:.]{12} |^\[shop\] (DEBUG|[A-Z]+ dev\.marmot\.shaded)|SLF4J' log || fail "the application's log settings were ignored"
echo "embedding: ok"
