"""The cluster that is attacked, set up with the commands that an operator uses."""
import base64
import os
import secrets
import ssl
import urllib.request

from ..cluster import introduce
from ..node import Node, marmot
from ..ports import free_ports

PASSWORD = "correct horse: battery"


def basic(user, password=PASSWORD):
    """The header with which a user says who he is."""
    return {"Authorization": "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()}


class GuardedNode(Node):
    """One whose pane speaks TLS; the harness asks with the certificate of an admin."""

    tls = None

    def ask(self, path, timeout=5, method="GET"):
        request = urllib.request.Request(f"https://localhost:{self.pane}{path}", method=method)
        with urllib.request.urlopen(request, timeout=timeout, context=self.tls) as reply:
            return reply.read()

    @property
    def port(self):
        """Its raft port."""
        return int(self.address.rpartition(":")[2])


class Target:
    """Three founders and a fourth node that joins, none of them started; and the authority of somebody else."""

    def __init__(self, home):
        self.home, self.secret = home, secrets.token_hex(32)
        self.certs, self.users = f"--dir={home}/certs", f"--users-file={home}/users"
        with open(os.open(f"{home}/secret", os.O_CREAT | os.O_WRONLY, 0o600), "w", encoding="utf-8") as file:
            file.write(self.secret + "\n")
        marmot("certs", "init", self.certs)
        marmot("certs", "client", "ada", self.certs)
        marmot("certs", "init", f"--dir={home}/foreign")
        marmot("certs", "node", "2", f"--dir={home}/foreign")
        marmot("user", "add", "ada", "--role=admin", "--no-password", self.users)
        marmot("user", "add", "otto", "--role=operator", self.users, typed=PASSWORD)
        marmot("user", "add", "vera", "--role=viewer", self.users, typed=PASSWORD)
        ports = free_ports(8)
        self.nodes = [GuardedNode(n, f"{home}/n{n}", f"127.0.0.1:{ports[n - 1]}", ports[n + 3]) for n in (1, 2, 3, 4)]
        introduce(self.nodes[:3], "--shards=1")
        self.nodes[3].options = [f"--join={self.nodes[0].address}"]
        for node in self.nodes:
            marmot("certs", "node", str(node.number), "--days=20", self.certs)
            own, authority = f"{home}/certs/node-{node.number}", f"{home}/certs/ca.crt"
            node.tls = self.tls("certs/client-ada")
            node.options += [f"--tls-cert={own}.crt", f"--tls-key={own}.key", f"--tls-ca={authority}",
                             f"--pane-tls-cert={own}.crt", f"--pane-tls-key={own}.key", f"--pane-client-ca={authority}",
                             f"--cluster-secret-file={home}/secret", self.users]

    def tls(self, own=None):
        """For a client that shows this certificate, or none."""
        context = ssl.create_default_context(cafile=f"{self.home}/certs/ca.crt")
        context.verify_flags |= ssl.VERIFY_X509_STRICT
        if own:
            context.load_cert_chain(f"{self.home}/{own}.crt", f"{self.home}/{own}.key")
        return context

    def secure(self, connection, own=None):
        """TLS on a connection."""
        return self.tls(own).wrap_socket(connection, server_hostname="localhost")

    def command(self, *arguments, **environment):
        """What a command that asks node 1 says, whether it fails or not."""
        try:
            return marmot(*arguments, f"--pane=https://localhost:{self.nodes[0].pane}",
                          **{"MARMOT_PANE_CA": f"{self.home}/certs/ca.crt", **environment})
        except RuntimeError as e:
            return str(e)
