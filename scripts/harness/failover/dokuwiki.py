"""Debian's DokuWiki under nginx and php-fpm, whose masters run as root and whose workers as www-data."""
import glob
import os
import stat
import urllib.parse
from pathlib import Path
from typing import Iterator

from ..compatibility.client import Refused
from .judge import Write
from .recipes import PORT, URLENCODED, Recipe, upload
from .server import APPLICATION_PORTS
from .workload import Entrance

PROGRAM = "/usr/share/dokuwiki"
NGINX = "/usr/sbin/nginx"
WORKER = "www-data"
FASTCGI = f"127.0.0.1:{APPLICATION_PORTS[1]}"
# Each run has a /run of its own.
FILES = {
    "nginx.conf": """\
daemon off;
user {worker};
pid /run/nginx.pid;
events {{}}
http {{
  access_log off;
  client_body_temp_path /run/bodies;
  fastcgi_temp_path /run/responses;
  server {{
    listen 127.0.0.1:{port};
    root {program};
    location ~ \\.php$ {{
      include /etc/nginx/fastcgi.conf;
      fastcgi_pass {fastcgi};
    }}
  }}
}}
""",
    "php-fpm.conf": """\
[global]
error_log = {home}/php-fpm.log
[wiki]
user = {worker}
listen = {fastcgi}
pm = static
pm.max_children = 3
pm.max_requests = 50
php_admin_value[auto_prepend_file] = {home}/prepend.php
php_admin_value[session.save_path] = /run
""",
    "prepend.php": "<?php define('DOKU_CONF', '{home}/');\n",
    "local.php": "<?php $conf['savedir'] = '{data}/wiki'; $conf['updatecheck'] = $conf['dnslookups'] = 0;\n",
    "mime.local.conf": "txt text/plain\n"}


class DokuWiki(Recipe):
    """Each write saves a page and uploads a file. There is no database."""

    name, options = "dokuwiki", ()
    php_fpm = ""

    def install(self, packages: Path) -> None:
        self.php_fpm = max(glob.glob("/usr/sbin/php-fpm*"), default="")
        if not all(map(os.path.exists, (PROGRAM, NGINX, self.php_fpm))):
            raise RuntimeError("DokuWiki or its servers are missing: apt-get install nginx php-fpm dokuwiki")

    def commands(self, data: Path, home: Path) -> tuple[str, str]:
        home.parent.chmod(home.parent.stat().st_mode | stat.S_IXOTH)  # for the workers
        for name, text in FILES.items():
            (home / name).write_text(
                text.format(data=data, home=home, port=PORT, program=PROGRAM, worker=WORKER, fastcgi=FASTCGI),
                encoding="utf-8")
        return ("test -e wiki || { chmod 755 . && cp -a /var/lib/dokuwiki/data wiki; }",
                f"mount -t tmpfs run /run && {{ {self.php_fpm} -F -y {home}/php-fpm.conf &"
                f" {NGINX} -e stderr -c {home}/nginx.conf; }}")

    def write(self, entrance: Entrance, name: str, user: str) -> Iterator[Write]:
        page = f"{user}:{name}"
        entrance.send("POST /doku.php", 302, URLENCODED,
                      urllib.parse.urlencode({"id": page, "do": "save", "wikitext": name}))
        yield Write(name, f"/doku.php?do=export_raw&id={page}", user)
        request = f"POST /lib/exe/ajax.php?call=mediaupload&ns={user}&qqfile={name}.txt"
        reply = entrance.send(request, 200, {"Content-Type": "application/octet-stream"}, upload(name))[1]
        if '"success":true' not in reply:
            raise Refused(request, 200, reply)
        yield Write(name, f"/lib/exe/fetch.php?media={page}.txt", user)

    def has(self, entrance: Entrance, write: Write) -> bool:
        text = entrance.send(f"GET {write.key}", 200, {})[1]
        return text == (upload(write.name) if write.key.endswith(".txt") else write.name)

    def inspect(self, directory: Path) -> list[str]:
        return [f"{path} belongs to {path.owner()}" for path in (directory / "wiki").rglob("*")
                if path.owner() != WORKER]
