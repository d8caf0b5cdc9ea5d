#!/bin/sh
# A step of the build: prints the Debian packages, with their lowest versions, that the packaged binaries need.
# The arguments are the folder with the package's files, and a folder to work in.
set -eu
dist=$1
rm -rf "$2"
mkdir -p "$2/debian"
cd "$2"
: >debian/control # dpkg-shlibdeps expects a source package

# The jar has native libraries for many systems.
case $(uname -m) in
  x86_64) set -- Linux/x86_64 amd64 ;;
  aarch64) set -- Linux/aarch64 aarch64 ;;
  *) echo "cannot build a .deb on $(uname -m): only amd64 and arm64 are supported; give -Djdeb.skip" >&2; exit 1 ;;
esac
"${JAR:-jar}" xf "$dist/lib/marmot.jar" "org/sqlite/native/$1/" "linux/$2/"

# It warns at length about the private libraries of Java, so only a failure shows its messages.
find "$dist/runtime" org linux -type f \( -name '*.so' -o -perm -100 \) \
  -exec dpkg-shlibdeps -O --ignore-missing-info "-l$dist/runtime/lib" "-l$dist/runtime/lib/server" {} + \
  >found 2>messages || { cat messages >&2; exit 1; }
sed 's/^shlibs:Depends=//' found
