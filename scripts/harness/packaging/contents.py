"""Compares an installed package's bill of materials and Depends with its files. Part of packages.sh."""
import json
import platform
import re
import subprocess
import sys
import tempfile
import zipfile
from pathlib import Path

NATIVE = {"sqlitejdbc": "sqlite", "zstd-jni": "zstd"}
FOLDERS = {"x86_64": ("Linux/x86_64/", "linux/amd64/"),
           "aarch64": ("Linux/aarch64/", "linux/aarch64/")}


def run(*words: str | Path) -> str:
    """The output of a program that must succeed."""
    return subprocess.run(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=True).stdout


def require(what: str, found: object, wanted: object) -> None:
    """Exits unless they are equal."""
    if found != wanted:
        sys.exit(f"packages: {what} is {found!r}, and should be {wanted!r}")


def check_bill(home: Path, natives: list[str]) -> None:
    """It has the versions that the packaged Java and SQLite report, and every native library."""
    components = json.loads((home / "marmot.cdx.json").read_text())["components"]
    named = {component["name"]: component for component in components}
    settings = run(home / "runtime/bin/java", "-XshowSettings:properties", "-version")
    java = dict(re.findall(r"(?m)^ +(\S+) = (.*)$", settings))
    for field, name in (("version", "java.runtime.version"), ("publisher", "java.vendor")):
        require(f"Java's {field} in the bill of materials", named.get("openjdk", {}).get(field), java[name])
    with tempfile.NamedTemporaryFile() as empty:
        sqlite = run(home / "bin/marmot", "sql", empty.name, "SELECT sqlite_version()").strip()
    require("SQLite's version in the bill of materials", named.get("sqlite", {}).get("version"), sqlite)
    require("the list of native libraries without a component",
            [path for path in natives if not any(file in path and name in named for file, name in NATIVE.items())], [])
    require("the number of distinct references", len({one["bom-ref"] for one in components}), len(components))


def check_depends(binaries: list[Path], depends: str) -> None:
    """Depends has a package for each library that a binary loads, and the newest glibc that one asks for."""
    headers = run("objdump", "-p", *binaries)
    lowest = dict(re.findall(r"([\w+.-]+)(?: \(>= ([^)]+)\))?", depends))
    provided = {file.name for file in (*map(Path, run("dpkg", "-L", *lowest).splitlines()), *binaries)}
    require("the set of libraries outside Depends", set(re.findall(r"NEEDED +(\S+)", headers)) - provided, set())
    # dpkg-shlibdeps asks for more than the binaries do if symbols have moved between the libraries of glibc.
    glibc = max([lowest["libc6"], *re.findall(r"GLIBC_([\d.]+)", headers)],
                key=lambda version: [int(part) for part in version.split(".")])
    require("the lowest libc6 in Depends", lowest["libc6"], glibc)


def main(home: Path, depends: str) -> None:
    """The arguments are the folder of the package's files, and its Depends."""
    with zipfile.ZipFile(home / "lib/marmot.jar") as jar, tempfile.TemporaryDirectory() as unpacked:
        natives = [name for name in jar.namelist() if re.search(r"\.(so|dll|dylib|jnilib|a)$", name)]
        check_bill(home, natives)
        jar.extractall(unpacked, [name for name in natives if any(it in name for it in FOLDERS[platform.machine()])])
        files = [file for folder in (home, Path(unpacked)) for file in folder.rglob("*") if file.is_file()]
        check_depends([file for file in files if file.read_bytes().startswith(b"\x7fELF")], depends)


if __name__ == "__main__":
    main(Path(sys.argv[1]), sys.argv[2])
