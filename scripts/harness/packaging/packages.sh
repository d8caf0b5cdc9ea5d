#!/usr/bin/env bash
# Builds the library and the packages from a clone, and uses them as a newcomer does: the demo as an ordinary user,
# three nodes by configuration file, started with the command of the systemd unit, an upgrade, a removal. Needs root.
set -euo pipefail
cd "$(dirname "$0")/../../.."
checks=$PWD/scripts/harness/packaging
fail() { echo "packages: $1" >&2; exit 1; }

work=$(mktemp -d)
chmod 755 "$work"
trap 'kill $(jobs -p) 2>/dev/null || true; wait; dpkg --purge marmot >/dev/null 2>&1 || true; rm -rf "$work"' EXIT

# A repository of the working tree, so that uncommitted changes count and no history is needed.
git init -q --bare "$work/origin.git"
snapshot=(git --git-dir="$work/origin.git" --work-tree=. -c user.name=check -c user.email=check@localhost)
"${snapshot[@]}" add -A
"${snapshot[@]}" commit -q -m snapshot
git clone -q "file://$work/origin.git" "$work/clone"
"$work/clone/scripts/harness/packaging/embedding.sh" -Pdist

# The same sources give the same jar, also in another directory.
mvn -B -q -Pdist package -DskipTests
cmp node/target/marmot.jar "$work/clone/node/target/marmot.jar" ||
  fail "the jar is not reproducible; if another JDK has built this checkout, run mvn clean first"
cmp {.,"$work/clone"}/node/app/target/dist/marmot.cdx.json || fail "the bill of materials is not reproducible"
mv "$work"/clone/node/target/marmot{-*.tar.gz,_*.deb} "$work"
rm -rf "$work/clone"
deb=$(ls "$work"/marmot_*.deb)
cd "$work"

# With nothing but what is installed, which this user cannot write.
demo() {
  local home
  home=$(mktemp -d "$work/home.XXXX")
  chown nobody "$home"
  (cd "$home" && setpriv --reuid=nobody --regid=nogroup --clear-groups \
    env -i PATH=/usr/bin:/bin HOME="$home" "$1" demo --once) >demo.log 2>&1 || fail "$1 demo failed: $(cat demo.log)"
  grep -q 'files are equal' demo.log || fail "$1 demo did not compare the files: $(cat demo.log)"
}
tar -xf marmot-*.tar.gz
grep -q 'pkg:maven/org.apache.ratis/' marmot/marmot.cdx.json || fail "the archive has no bill of materials"
[ -f marmot/examples/helm/marmot/templates/statefulset.yaml ] || fail "the archive has no Helm chart"
grep -q 'Eclipse Public License' marmot/licenses/EPL-2.0.txt || fail "the archive lacks the text of the EPL"
mapfile -t others < <(grep -v '([^)]*Apache[^)]*) ' marmot/licenses/THIRD-PARTY.txt | grep -oP '\([\w.-]+:\K[\w.-]+(?=:)')
[ "${#others[@]}" -gt 0 ] || fail "the archive lists no libraries"
for library in "${others[@]}"; do
  [ -d "marmot/licenses/libraries/$library" ] || grep -qE "^([a-z-]+, )*${library}[,:]" marmot/licenses/NOTICE ||
    fail "the jar of $library has no licence file; add its notice to node/app/src/dist/NOTICE"
done
demo "$work/marmot/bin/marmot"

DEBIAN_FRONTEND=noninteractive apt-get install -y -q "$deb"
demo marmot
[ -s /usr/share/doc/marmot/copyright ] || fail "the Debian package has no copyright file"
diff -r marmot/licenses /opt/marmot/licenses || fail "the Debian package has other licences than the archive"
cmp marmot/marmot.cdx.json /opt/marmot/marmot.cdx.json || fail "the packages have different bills of materials"
python3 -B "$checks/contents.py" /opt/marmot "$(dpkg-deb -f "$deb" Depends)"
# No other Java may help it.
bare=(env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME="$work")
clean() { "${bare[@]}" "$@"; }
clean marmot --version
find /opt/marmot/lib -name '*.aot' -size +0 | grep -c . >/dev/null || fail "there is no archive for faster starts"
systemd-analyze verify --man=no /lib/systemd/system/marmot.service
systemd-analyze security --offline=yes --threshold=30 /lib/systemd/system/marmot.service | tail -1

read -ra command < <(sed -n 's/^ExecStart=//p' /lib/systemd/system/marmot.service)
bootstrap=1@127.0.0.1:18611,2@127.0.0.1:18612,3@127.0.0.1:18613
clean marmot certs init --dir "$work"
for n in 1 2 3; do
  clean marmot certs node $n --dir "$work"
  sqlite3 "$work/$n.db" "CREATE TABLE products(sku TEXT PRIMARY KEY, price REAL)"
  sed -e "s|^#node-id: 1|node-id: $n|" -e "s|^#db-path: .*|db-path: $work/$n.db|" \
    -e "s|^#\(tls-.*\): /etc/marmot|\1: $work|" -e "s|/node-1\.|/node-$n.|" \
    -e "s|^#bind-pane: .*|bind-pane: localhost:1601$n|" /etc/marmot/marmot.yaml > "$work/$n.yaml"
  echo "bootstrap: $bootstrap" >> "$work/$n.yaml"
  clean marmot config check "$work/$n.yaml"
done
pids=()
start() { "${bare[@]}" MARMOT_CONFIG="$work/$1.yaml" "${command[@]}" 2>> "$work/$1.log" & pids[$1]=$!; }
for n in 1 2 3; do start $n; done
ready() {
  for _ in $(seq 300); do
    curl -fs "http://localhost:1601$1/readyz" >/dev/null && return
    sleep 0.2
  done
  cat "$work/$1.log" >&2
  fail "node $1 is not ready"
}
for n in 1 2 3; do ready $n; done
sqlite3 "$work/1.db" "INSERT INTO products VALUES('sku-1', 9.99)"
position=$(clean marmot position --pane localhost:16011)
clean marmot wait --position "$position" --pane localhost:16013 >/dev/null
[ "$(sqlite3 "$work/3.db" 'SELECT price FROM products')" = 9.99 ] || fail "the row did not arrive"
curl -fs http://localhost:16012/ | grep -q '<title>Marmot' || fail "the page is not there"
curl -fs http://localhost:16012/metrics | grep marmot_ | promtool check metrics
curl -fs http://localhost:16012/api/v1/snapshot > "$work/backup.db"
[ "$(clean marmot sql "$work/backup.db" 'SELECT sku, price FROM products')" = 'sku-1|9.99' ] || fail "the backup lacks the row"
clean marmot support-bundle "$work/bundle.zip" --pane localhost:16012
clean marmot top --once --pane localhost:16012

# A reload, then the upgrade of one node while the others go on.
echo "log-level: debug" >> "$work/3.yaml"
sed -i '/^log-level: info/d' "$work/3.yaml"
kill -HUP "${pids[3]}"
for _ in $(seq 50); do grep -q 'configuration read again' "$work/3.log" && break; sleep 0.1; done
grep -q 'configuration read again' "$work/3.log" || fail "SIGHUP is not heard"
began=$(date +%s)
kill -TERM "${pids[3]}"; wait "${pids[3]}" || [ $? = 143 ] || fail "SIGTERM ends it with another code"
[ $(($(date +%s) - began)) -le 10 ] || fail "it took more than 10 s to end"
dpkg -i "$deb" >/dev/null
start 3
ready 3

# The bundled Java trusts a CA of the system. Only this command sees the changed list.
kill "${pids[3]}"; wait "${pids[3]}" || true
printf 'pane-tls-cert: %s\npane-tls-key: %s\n' "$work/node-3.crt" "$work/node-3.key" >> "$work/3.yaml"
start 3
curl -fs --retry 60 --retry-delay 1 --retry-all-errors --cacert "$work/ca.crt" https://localhost:16013/readyz >/dev/null
if clean marmot status --pane https://localhost:16013 >/dev/null 2>&1; then fail "an unknown CA is trusted"; fi
cat /etc/ssl/certs/ca-certificates.crt "$work/ca.crt" > "$work/system.crt"
clean unshare --mount sh -c "mount --bind '$work/system.crt' /etc/ssl/certs/ca-certificates.crt &&
  marmot status --pane https://localhost:16013" >/dev/null || fail "a CA of the system is not trusted"
kill "${pids[@]}"; wait || true
dpkg --purge marmot
[ ! -e /opt/marmot ] || fail "the removal left $(find /opt/marmot | head)"
echo "packages: ok"
