"""Every check, once. .ci/run runs the tiers lint and ci in this order, and .ci/campaigns the other two.

A row lists the packages that the check always needs. An application or tool that an argument selects is installed
by the check itself. Both take their versions from pins.py.
"""
from .. import pins
from .packages import Debian, Java25, Pip, program
from .runner import CAMPAIGNS, CI, EXTENDED, LINT, SKIP_CODE, Check, Run

BUILD = [program("javac", "openjdk-17-jdk-headless"), program("mvn", "maven")]
CLUSTER = [*BUILD, program("sqlite3"), program("cc", "build-essential"), program("git"), program("curl")]
VENV = Debian("python3-venv", "python3 -c 'import ensurepip'")
IP = program("ip", "iproute2")
PROMTOOL = program("promtool", "prometheus")
BROWSER = [program("chromium"), program("chromedriver", "chromium-driver")]
SQLITE_HEADERS = Debian("libsqlite3-dev", "echo '#include <sqlite3.h>' | cc -E -")
TOOLCHAINS = [VENV, program("npm"), program("go", "golang-go"), program("make"), program("g++")]
RAILS = [Debian("ruby-activerecord", "ruby -r active_record -e ''"), Debian("ruby-sqlite3", "ruby -r sqlite3 -e ''")]
MEDIAWIKI = [Debian("mediawiki", "test -d /usr/share/mediawiki"), Debian("php-sqlite3", "php -m | grep -q pdo_sqlite")]
DOKUWIKI = [Debian("nginx", "test -x /usr/sbin/nginx"), Debian("php-fpm", "ls /usr/sbin/php-fpm*"),
            Debian("dokuwiki", "test -d /usr/share/dokuwiki")]

SHORT_CAMPAIGNS = ",".join(f"{name}Campaign" for name in (
    "Verify", "Operations", "FirstStart", "Page", "Schema", "ChecksumMismatch", "Exec"))
MUTATIONS = ("MergeScriptsTest,MigrationsTest#*ule*,ConcurrentInsertsTest,KeyBlocksTest,PrimaryTermsTest,"
             "WholeTransactionsTest,ConstraintRacesTest")
NEEDS_HISTORY = ("git cat-file -e '0d202c14^{tree}' || { echo 'this copy has no Git history, so upgrades are checked"
                 f" only from the stored fixtures'; exit {SKIP_CODE}; }}; ")
PLANTED_BUGS = "CONFLICTS_EVERYWHERE OVER SETTLE_BY_MAX_SEQ SKIPPED_DISPLACES PARKED_IS_DISPLACED ECHOES_CHANGE_NOTHING"


def harness(module: str, function: str = "main") -> str:
    """The command that calls a function of this package, which reads sys.argv."""
    call = f"from harness.{module} import {function}; sys.exit({function}())"
    return f"""python3 -c 'import os, sys; sys.path[0] = os.path.abspath("scripts"); {call}'"""


CHECKS = (
    Check("shell", "shellcheck on all shell scripts",
          "grep -rlIZ '^#!.*sh$' .ci scripts | xargs -0 shellcheck", [program("shellcheck")],
          [Run(LINT, 5)]),
    Check("code", "pylint, mypy and ESLint on new Python and JavaScript files",
          harness("linting"), [program("pylint"), program("mypy"), program("npm")],
          [Run(LINT, 40)]),
    Check("python", "pylint on the Python scripts and their package as a whole",
          "grep -rlIZ '^#!.*python3$' scripts | xargs -0 pylint --jobs=2 --rcfile=config/pylintrc scripts/harness",
          [program("pylint")],
          [Run(LINT, 40)]),
    Check("java", "the formatter, Checkstyle, Error Prone and NullAway",
          "scripts/harness/checks/lint-java.sh", BUILD,
          [Run(LINT, 240)]),
    Check("alerts", "the syntax of the alert rules",
          "promtool check rules docs/operations/marmot-alerts.yml", [PROMTOOL],
          [Run(LINT, 5)]),

    Check("harness", "the unit tests of these checks and of their oracles",
          "python3 -B -m unittest discover --start-directory scripts", CLUSTER,
          [Run(CI, 20)]),
    Check("verify", "mvn -B verify: unit tests, simulations and a few real clusters",
          "mvn -B verify", [*CLUSTER, program("sqlcipher")],
          [Run(CI, 420)]),
    Check("slow", 'the Java tests with the tag "slow"',
          "mvn -B test -Pslow", CLUSTER,
          [Run(EXTENDED, 420)]),
    # After verify, the phase test would compile again: modules then depend on folders, not on jars.
    Check("mutations", "the slow tests that leave out a rule of merging, schema changes, keys or terms",
          f"mvn -B package -pl node/engine -am '-Dtest={MUTATIONS}'", BUILD,
          [Run(CI, 140)]),
    Check("java25", "the probing of SQLite's locks, which Java 17 cannot do",
          'mvn -B package -pl node/engine -am "-Djvm=$JAVA_25" -Dtest=ReadLocksTest,OpenTransactionsTest',
          [*CLUSTER, Java25()],
          [Run(CI, 30)]),
    Check("processes", "the Java campaigns: real nodes with kills, losses, recovery and the web UI",
          "mvn -B verify -Pcampaigns", [*CLUSTER, *BROWSER],
          [Run(CI, 90, "-Dit.test=ReleasedSurfaceCampaign"), Run(EXTENDED, 420, f"-Dit.test={SHORT_CAMPAIGNS}"),
           Run(CAMPAIGNS, 1500)]),
    Check("simulate", "all workloads and faults on SQLite files and a simulated Raft, against a plain file",
          "scripts/simulate", BUILD,
          [Run(CI, 50, "--from 1 --count 16"), Run(CAMPAIGNS, 660), Run(CAMPAIGNS, 360, "--protocol --minutes 5"),
           Run(CAMPAIGNS, 360, "--keys --minutes 5"), Run(CAMPAIGNS, 360, "--merging --minutes 5"),
           Run(CAMPAIGNS, 660, "--pairs --minutes 10")]),
    Check("torture", "the guarantees, on real processes under load and faults",
          "scripts/torture", [*CLUSTER, IP],
          # Twelve programs share the processors, so the time of a recovery measures the machine. Campaigns judge it.
          [Run(CI, 55, "--short --minutes 0.2 --seed 3 --rate 10 --recovery 120"),
           Run(CI, 50, "--mixed --short --minutes 0 --seed 1 --recovery 120"),
           Run(CAMPAIGNS, 660, "--mixed --postgres --minutes 10"),
           Run(CAMPAIGNS, 600, f"--short --minutes 0 --seed 1 --plant {PLANTED_BUGS}"),
           Run(CAMPAIGNS, 330, "--writers primary --minutes 4"),
           Run(CAMPAIGNS, 330, "--writers primary --witness --minutes 4")]),
    Check("failover", "real applications lose no acknowledged write when the primary fails",
          harness("failover.main"), [*CLUSTER, *TOOLCHAINS, IP],
          [Run(CI, 45, "--app huey --failovers 4"), Run(CAMPAIGNS, 3600, "--failovers 30")]),
    Check("directory-failover", "the same for applications whose whole directory replicates",
          harness("failover.main") + " --data-dir", [*CLUSTER, *TOOLCHAINS, IP, *MEDIAWIKI, *DOKUWIKI],
          [Run(CAMPAIGNS, 3000, "--failovers 24")]),
    Check("directory", "a cluster with --data-dir through changes of members, restarts, a full disk and large files",
          harness("failover.operations"), CLUSTER,
          [Run(CI, 80, "membership restarts backups --seed 1"), Run(CAMPAIGNS, 900)]),
    Check("directory-rules", "the simulation of a directory fails without each of its rules",
          "mvn -B package -pl node/directory -am -Dtest=DirectorySimulationTest,ChangedPagesTest", BUILD,
          [Run(EXTENDED, 180)]),
    Check("cuts", "each cut under constant writes is a state that a crash could leave",
          "scripts/simulate --cuts", [*CLUSTER, program("sqlcipher")],
          [Run(CAMPAIGNS, 1860, "--minutes 30")]),
    Check("pages", "the pages that journals and logs name are all that a full comparison finds",
          "scripts/simulate --pages", CLUSTER,
          [Run(CAMPAIGNS, 1860, "--minutes 30")]),
    Check("large-directories", "Django and Fossil with databases of 2 GiB; a cluster from 20 GiB of files",
          harness("directories.main"), [*CLUSTER, VENV, program("fossil")],
          [Run(CAMPAIGNS, 900)]),
    Check("outages", "service returns after cut links, hung disks, locked files and hung applications",
          harness("failover.outages"), [*CLUSTER, *TOOLCHAINS, IP, program("nft", "nftables")],
          [Run(EXTENDED, 120, "PS,SP disk lock"), Run(CAMPAIGNS, 1800), Run(CAMPAIGNS, 1800, "--witness"),
           Run(CAMPAIGNS, 1860, "--busy 30"), Run(CAMPAIGNS, 420, "--all-writers")]),
    Check("first-start", "Synapse and Prefect migrate an empty database behind the proxy",
          harness("failover.first_start"), [*CLUSTER, VENV, IP],
          [Run(CAMPAIGNS, 600)]),
    Check("merging", "counters, foreign keys and Django through partitions",
          harness("merging.main"), [*CLUSTER, *TOOLCHAINS, SQLITE_HEADERS, IP],
          [Run(CI, 60, "parents"), Run(CAMPAIGNS, 900),
           Run(CAMPAIGNS, 780, "--kills counter transfers parents django bulk"), Run(CAMPAIGNS, 3000, "restarts")]),
    Check("migrations", "real migration tools on a cluster whose applications write",
          harness("migrating.main"), [*CLUSTER, *TOOLCHAINS],
          [Run(EXTENDED, 60, "django --way alone --way one --way rolling")]),
    Check("keys", "three writers keep their keys, in applications, outages and migrations",
          harness("keys.main"), [*CLUSTER, *TOOLCHAINS, *RAILS, SQLITE_HEADERS],
          [Run(EXTENDED, 45, "bootstrap overrun"), Run(CAMPAIGNS, 900)]),
    Check("upgrade", "upgrades from the earlier releases, which it builds from the Git history",
          NEEDS_HISTORY + harness("upgrading.main"), [*CLUSTER, program("zstd")],
          [Run(CI, 150, "0d202c14 all directory"), Run(EXTENDED, 210, "0d202c14 primary long-names"),
           Run(EXTENDED, 150, "1ab7b357"), Run(EXTENDED, 240, "3d83bddd"), Run(CAMPAIGNS, 240, "a5c660d")]),
    Check("setup", "init and join from the manual, as an ordinary user of the archive on four servers",
          harness("setting_up"), [*CLUSTER, IP, Debian("python3", "test -x /usr/bin/python3")],
          [Run(EXTENDED, 120, "database directory"), Run(EXTENDED, 240, "database-witness directory-witness")]),
    Check("recovery", "restore, undo and the loss of two and of all servers, from the manual; with kills and S3",
          harness("recovering.main"),
          [*CLUSTER, IP, Debian("python3", "test -x /usr/bin/python3"), program("script", "bsdutils"),
           program("rclone")],
          [Run(CI, 290, "directory primary --seed 1"), Run(EXTENDED, 420, "--drills mistake repair move"),
           Run(CAMPAIGNS, 2400, "--kills --s3 --rounds 3")]),
    Check("site", "two applications behind one HTTPS address, through the loss of each server, with real systemd",
          harness("hosting.main"),
          [*CLUSTER, IP, *DOKUWIKI, *map(program, ("caddy", "keepalived", "fossil", "podman", "crun")),
           program("systemd-nspawn", "systemd-container"), program("busybox", "busybox-static")],
          [Run(EXTENDED, 600)]),
    Check("streams", "the proxy holds 10,000 idle streams in the default heap, and refuses more",
          harness("hosting.streams"), CLUSTER,
          [Run(EXTENDED, 120)]),
    Check("attack", "both ports of a cluster refuse strangers while applications write",
          harness("attacking.main"), [*CLUSTER, program("openssl")],
          [Run(EXTENDED, 60)]),
    Check("operating", "schemathesis against the API; OTLP; the container examples; shells and a terminal",
          harness("operating"), [*CLUSTER, program("fish"), program("zsh"), VENV, Pip(pins.VALIDATORS)],
          [Run(EXTENDED, 90)]),
    Check("extensions", "a vector index of sqlite-vec on two nodes and on a plain file",
          harness("compatibility.extensions"), [*CLUSTER, VENV, Pip(pins.SQLITE_VEC)],
          [Run(EXTENDED, 15)]),
    Check("feed", "consumers of NATS, a webhook, files and a subscription stay equal through kills",
          harness("feeding.sinks"),
          [*CLUSTER, *BROWSER, PROMTOOL, program("nats-server"), program("zstd"), program("openssl"), VENV,
           Pip(pins.FEED_CLIENTS)],
          [Run(EXTENDED, 240)]),
    Check("stores", "restores a destroyed cluster from S3; the same commands with SFTP and WebDAV",
          harness("feeding.stores"),
          [*CLUSTER, program("rclone"), program("age"), program("sshd", "openssh-server"), program("zstd"),
           program("openssl"), VENV, Pip(pins.STORE_SERVERS)],
          [Run(EXTENDED, 120)]),
    Check("discovery", "nodes find each other by DNS while their addresses change",
          harness("discovering"), [*CLUSTER, IP, program("dnsmasq", "dnsmasq-base")],
          [Run(EXTENDED, 90)]),
    Check("kubernetes", "lints and renders the Helm chart, and runs its pods as processes",
          harness("deploying.main"), [*CLUSTER, IP, program("dnsmasq", "dnsmasq-base"), VENV, Pip(pins.VALIDATORS)],
          [Run(EXTENDED, 160)]),
    Check("demo", "the demo, as a newcomer starts it",
          "scripts/marmot demo --once", BUILD,
          [Run(CI, 20, "--tls"), Run(EXTENDED, 30, "--failover")]),
    Check("bench", "the built-in benchmark runs",
          "scripts/marmot bench", BUILD,
          [Run(EXTENDED, 20, "start delay --nodes 2 --seconds 1")]),
    Check("manual", "the commands of the README and the manual, with the applications of its guides",
          harness("manual.main"), [*CLUSTER, *TOOLCHAINS, *RAILS, program("openssl")],
          [Run(CI, 90, "README.md docs/getting-started.md docs/concepts/*.md"), Run(EXTENDED, 900)]),
    Check("packages", "builds from a clone; installs, uses and removes the packages; compares two builds",
          "scripts/harness/packaging/packages.sh", [*CLUSTER, PROMTOOL, program("systemd-analyze", "systemd")],
          [Run(EXTENDED, 300)]),
    Check("applications", "unmodified applications on a cluster and on a plain file",
          harness("compatibility.main"), [*CLUSTER, *TOOLCHAINS],
          [Run(CAMPAIGNS, 1800)]),

    Check("embedding", "nodes inside an application that has its own libraries; part of packages",
          "scripts/harness/packaging/embedding.sh", BUILD),
    Check("properties", "random schemas and statements, for longer than in verify",
          harness("random_runs", "properties"), BUILD),
    Check("starts", "new clusters lose power during their first elections",
          harness("guarantees.starts"), CLUSTER),
    Check("trigger-cost", "measures what Marmot's triggers cost an application",
          harness("measuring.hooks"), [*CLUSTER, SQLITE_HEADERS]),
)
