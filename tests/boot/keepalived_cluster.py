# SPDX-License-Identifier: GPL-2.0-or-later
"""Four booted machines with MinIO behind keepalived's VIP and one docker-registry, and their migration to regha."""

import concurrent.futures
import contextlib
import dataclasses
import itertools
import threading
import time

import guide
from boot.client_machine import DockerMachine
from boot.minio_cluster import ACCESS_KEY, SECRET_KEY, MinioCluster, MinioNode
from boot.nspawn_machine import in_root, root_with
from boot.old_registries import start_docker
from boot.operate import CONFIG_YML
from boot.recommended import VIP
from boot.run import say
from paths import BUILD
from waiting import LabError, wait_for

PAGE = guide.PAGE.with_name("regha-migrate.7.md")
PACKAGES = ("keepalived", "skopeo", "curl", "psmisc")
REGISTRY = f"{VIP}:5000"
REGISTRY_CONFIG = f"""version: 0.1
storage:
  s3:
    accesskey: {ACCESS_KEY}
    secretkey: {SECRET_KEY}
    region: us-east-1
    regionendpoint: http://{VIP}:9000
    bucket: registry
    secure: false
http:
  addr: :5000
"""
USER, PASSWORD = "alice", "secret"
HTPASSWD, PASSWORD_HASH = "/etc/docker/registry/users", "$2b$04$vOrpn3kX4F6xDkkGy9RqlOFOPpdfI99zs9GguOw/iFYvkohlYKztW"
AUTH_CONFIG = f"auth:\n  htpasswd:\n    realm: registry\n    path: {HTPASSWD}\n"
KEEPALIVED_CONFIG = """{script}
vrrp_instance VI_1 {{
    state {state}
    interface eth0
    virtual_router_id 51
    priority {priority}
    advert_int 1
    authentication {{
        auth_type PASS
        auth_pass s3cr3t
    }}
    virtual_ipaddress {{
        {vip}/24
    }}
    {track}
}}
"""
START_MINIO_CONTAINER = """mkdir -p image/tmp; cp /usr/local/bin/minio image
    for library in $(ldd image/minio | grep -o '/[^ ]*'); do cp -L --parents $library image; done
    tar -C image -c . | docker import - minio; rm -r image
    tr -d '"' </etc/default/minio >minio.env
    docker run -d --name minio --restart always --network host --env-file minio.env -v /srv/minio:/srv/minio \
        minio /minio server --quiet"""


@dataclasses.dataclass(frozen=True)
class Design:
    mode: str
    script: str = ""
    has_containers: bool = False
    has_login: bool = False
    has_distribution_3: bool = True


class DockerNode(MinioNode):
    def start_minio(self):
        self.nspawn_environment["SYSTEMD_NSPAWN_API_VFS_WRITABLE"] = "network"
        # docker's overlay driver cannot use the root file system, which is itself an overlay.
        (self.folder / "containers").mkdir()
        self.options.append(f"--bind={self.folder}/containers:/var/lib/containers")
        in_root(self.root, "systemctl", "mask", "docker")
        self.boot()
        start_docker(self)
        self.shell(START_MINIO_CONTAINER)


class Load:
    """docker and skopeo push and pull. skopeo repeats no request, so it notices the shortest interruption."""

    def __init__(self, machine):
        self.machine, self.numbers = machine, itertools.count()
        self.image_ids, self.copies = {}, []  # The acknowledged pushes of docker and of skopeo.
        self.failures = []  # The start, the end and the error.

    def _use_docker(self):
        tag = f"load{next(self.numbers)}"
        self.image_ids[tag] = self.machine.push_new(tag)
        assert self.machine.pull(tag) == self.image_ids[tag]

    def _copy(self, source, target):
        options = "--src-tls-verify=false --dest-tls-verify=false"
        self.machine.shell(f"rm -rf /var/lib/containers; skopeo --command-timeout 60s copy {options} {source} {target}")

    def _use_skopeo(self):
        image = f"docker://{REGISTRY}/copy/{next(self.numbers)}:v1"
        self._copy(f"docker://{REGISTRY}/team/app:v1", image)
        self.copies.append(image)

    def _repeat(self, transfer, has_ended):
        while not has_ended.wait(0.2):
            started = time.monotonic()
            try:
                transfer()
            except LabError as error:
                self.failures.append((started, time.monotonic(), f"{time.strftime('%T')} {error}"))

    @contextlib.contextmanager
    def running(self):
        has_ended = threading.Event()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            clients = [pool.submit(self._repeat, use, has_ended) for use in (self._use_docker, self._use_skopeo)]
            try:
                yield
            finally:
                has_ended.set()
        for client in clients:
            client.result()

    def wait_for_new_push(self):
        count = len(self.copies) + 2  # The first may have begun before this call.
        wait_for("a push", lambda: len(self.copies) >= count, 180, 0.1)

    def check_pushes(self):
        assert self.image_ids and self.copies
        for tag, image_id in self.image_ids.items():
            assert self.machine.pull(tag) == image_id
        for image in self.copies:
            self._copy(image, "dir:/opt/pulled")


class KeepalivedCluster(MinioCluster):
    """The primary gets regha from `build`, and the other nodes from `package`. Each may be a package or a build."""

    def __init__(self, design, package=BUILD, build=BUILD, nspawn_options=()):
        super().__init__(package, nspawn_options=nspawn_options)
        self.design, self.build = design, build
        self.node_class = DockerNode if design.has_containers else MinioNode

    def find_root(self):
        return root_with(say, *(("containerd", "docker.io") if self.design.has_containers else ()), *PACKAGES)

    def prepare_node(self, node, program):
        node.prepare(program, self.build if node.node_name == "n1" else self.regha, self.design.has_distribution_3)

    def create(self):
        self.open()
        self.primary, *self.backups = self.members = list(self.nodes.values())
        self.create_bucket("registry")
        self._allow_ssh()
        self.primary.write(HTPASSWD, f"{USER}:{PASSWORD_HASH}\n")
        self.primary.write(CONFIG_YML, (AUTH_CONFIG if self.design.has_login else "") + REGISTRY_CONFIG, 0o640)
        self.primary.shell(f"chgrp docker-registry {CONFIG_YML}")
        for index, node in enumerate(self.members):
            self._start_keepalived(node, 150 - 10 * index)
            wait_for("the VIP", self.primary.has_vip, 60, 0.2)
        # Debian starts the registry when it is installed, on the Backups with its default configuration.
        self.on_all(lambda node: node.shell("systemctl unmask docker-registry; systemctl enable --now docker-registry"))
        self._start_client()
        return self

    def _allow_ssh(self):
        self.primary.shell("ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519")
        self.primary.write("/root/.ssh/known_hosts", "* " + self.primary.read("/etc/ssh/ssh_host_ed25519_key.pub"))
        for node in self.backups:
            node.write("/root/.ssh/authorized_keys", self.primary.read("/root/.ssh/id_ed25519.pub"))

    def _start_keepalived(self, node, priority):
        script = self.design.script
        text = KEEPALIVED_CONFIG.format(
            script=script and f'vrrp_script chk_minio {{\n script "{script}"\n interval 2\n timeout 30\n}}',
            track=script and "track_script {\n chk_minio\n }",
            state="MASTER" if node is self.primary else "BACKUP",
            priority=priority,
            vip=VIP,
        )
        node.write("/etc/keepalived/keepalived.conf", text)
        node.shell("systemctl enable --now keepalived")

    def _start_client(self):
        self.docker = docker = self.enter_context(DockerMachine()).start(self.lan, "10.0.0.201")
        docker.environment["REGISTRY"] = REGISTRY
        docker.write("/etc/docker/daemon.json", f'{{"insecure-registries": ["{REGISTRY}"]}}')
        docker.start_docker()
        login = f"docker login --username {USER} --password-stdin {REGISTRY}"
        docker.wait_for("the registry", lambda: docker.try_shell(login, PASSWORD)[0] == 0)
        docker.push_new("first")
        docker.shell("docker tag $REGISTRY/docker/app:first $REGISTRY/team/app:v1; docker push $REGISTRY/team/app:v1")

    def migrate(self, load=None, page=PAGE):
        """Runs the page's commands. Returns when the announced interruption began and ended."""
        convert, configure, on_backup, on_primary, share, check = guide.blocks(
            "A REGISTRY ON MINIO", network="10.0.0.", page=page
        )
        status, report = self.primary.try_shell(convert)
        assert status == 0 or "the script now runs as hook_user" in report, report
        if self.design.has_login:
            self.primary.write("/etc/regha/credentials/registry-probe", f"{USER}:{PASSWORD}\n", 0o600)
            on_backup = on_backup.replace("skopeo copy", f"skopeo copy --src-creds {USER}:{PASSWORD}")
        self.primary.shell(configure.replace("active-standby", self.design.mode))
        for node in reversed(self.backups):
            node.shell(on_backup)
        wait_for("eligible nodes", lambda: all(node.show_json("routers")[0]["eligible"] for node in self.backups))
        if load:
            load.wait_for_new_push()
        assert self.active() is self.primary
        started = time.monotonic()
        self.primary.shell(on_primary)
        ended = time.monotonic()
        active = self.active()
        self.paste_join_line(active.shell(share), *(node.node_name for node in self.members if node is not active))
        for node in self.members:
            assert "Pulls work" in node.shell(check).splitlines()[-1]
        return started, ended

    def wait_redundant(self):
        self.wait_healthy()
        self.primary.shell("reghactl wait 10m redundant")
