"""Compiles the small C programs of this package."""
import os
import shutil
import subprocess


def compiler():
    """The C compiler of this machine, or None."""
    return shutil.which("cc") or shutil.which("gcc")


def compiled(source, target, *options, needs="gcc"):
    """Compiles a source of this package to `target`, which is returned.

    options: further ones for the compiler; needs: the Debian packages to install where it fails.
    """
    if compiler() is None:
        raise RuntimeError(f"there is no C compiler; install it: apt-get install {needs}")
    path = os.path.join(os.path.dirname(os.path.abspath(__file__)), source)
    if subprocess.run([compiler(), "-std=c23", "-O2", "-o", target, path, *options], check=False).returncode:
        raise RuntimeError(f"{path} does not compile, see above; it needs: apt-get install {needs}")
    return target
