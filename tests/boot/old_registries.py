# SPDX-License-Identifier: GPL-2.0-or-later
"""Registries as people run them before they have regha, each on a booted machine of switch_bed.py."""

import contextlib
import hashlib
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import urllib.parse

import garage
import registry
from boot.recommended import CLIENT_ADDRESS, NAME
from processes import run

USERS = {"alice": "old$ecret", "bob": "another secret"}
CERTIFICATE, KEY = "/srv/certs/site.crt", "/srv/certs/site.key"
BCRYPT, APR1 = "-B", "-m"  # options of htpasswd

# crun refuses to run if it sees both versions of cgroups, as it does on some hosts.
RUNTIME = """#!/bin/sh
exec unshare -m sh -c 'umount -l /sys/fs/cgroup/unified 2>/dev/null; exec /usr/bin/crun "$@"' sh "$@"
"""
# A booted machine can neither create cgroups for controllers nor raise its resource limits.
CONTAINERS_CONF = """[containers]
cgroups = "disabled"
default_ulimits = ["nofile=1024:1024", "nproc=4096:4096"]
[engine]
runtime = "/usr/local/bin/crun"
cgroup_manager = "cgroupfs"
"""
DAEMON_CONFIG = """{
  "data-root": "/var/lib/containers/docker", "storage-driver": "overlay2",
  "exec-opts": ["native.cgroupdriver=cgroupfs"], "default-runtime": "crun",
  "runtimes": {"crun": {"path": "/usr/local/bin/crun", "runtimeArgs": ["--cgroup-manager=disabled"]}}
}
"""
ENTRYPOINT = """#!/bin/sh
case $1 in
*.yml) exec registry serve "$@" ;;
serve | garbage-collect) exec registry "$@" ;;
esac
exec "$@"
"""
IMAGE_CONFIG_PATHS = {2: "/etc/docker/registry/config.yml", 3: "/etc/distribution/config.yml"}
IMAGE_CONFIG = """version: 0.1
log:
  fields:
    service: registry
storage:
  cache:
    blobdescriptor: inmemory
  filesystem:
    rootdirectory: /var/lib/registry
http:
  addr: :5000
  headers:
    X-Content-Type-Options: [nosniff]
health:
  storagedriver:
    enabled: true
    interval: 10s
    threshold: 3
"""


def import_image(node, version, import_command="podman import --quiet"):
    """Makes an image with the layout of the official one, and returns its name."""
    name, config = f"docker.io/library/registry:{version}", IMAGE_CONFIG_PATHS[version]
    node.write("/usr/local/bin/crun", RUNTIME, 0o755)
    node.write("/etc/containers/containers.conf", CONTAINERS_CONF)
    node.write("/root/image/entrypoint.sh", ENTRYPOINT, 0o755)
    node.write(f"/root/image{config}", IMAGE_CONFIG)
    program = registry.program(3) if version == 3 else node.path("/usr/bin/docker-registry")
    node.path("/root/image/bin").mkdir()
    shutil.copy(program, node.path("/root/image/bin/registry"))
    node.shell(f"""mkdir -p image/var/lib/registry; cp /bin/busybox image/bin
        chroot image /bin/busybox --install -s /bin
        for library in $(ldd image/bin/registry | grep -o '/[^ ]*'); do cp -L --parents $library image; done
        tar -C image -c . | {import_command} -c 'ENTRYPOINT ["/entrypoint.sh"]' -c 'CMD ["{config}"]' \
            -c 'VOLUME /var/lib/registry' -c 'EXPOSE 5000' - {name}
        rm -r image""")
    return name


def run_container(node, options, version=2):
    """Starts the container `registry`, which returns after a reboot."""
    image = import_image(node, version)
    node.shell(f"podman run -d --pull=never --name registry --restart always {options} {image}")
    node.shell("systemctl enable podman-restart")


def start_docker(node):
    node.write("/etc/docker/daemon.json", DAEMON_CONFIG)
    node.write("/usr/local/bin/crun", RUNTIME, 0o755)
    node.shell("systemctl unmask docker containerd; systemctl enable docker; systemctl restart docker")


def write_users(node, path, hash_option):
    node.write(path, "")
    for user, password in USERS.items():
        node.shell(f"htpasswd -i {hash_option} {path} {user} <<<{shlex.quote(password)}")


def file_checksums(node, paths):
    """The content, mode and owner of each file at or below these paths. The machine may be off."""
    checksums = {}
    for top in map(node.path, paths):
        below = [pathlib.Path(directory, name) for directory, _, names in os.walk(top) for name in names]
        for file in below if top.is_dir() else [top]:
            with contextlib.suppress(FileNotFoundError):  # An upload can end at any time.
                content = os.fsencode(file.readlink()) if file.is_symlink() else file.read_bytes()
                status = file.lstat()
                checksums[f"/{file.relative_to(node.root)}"] = (
                    f"{hashlib.sha256(content).hexdigest()} {status.st_mode:o} {status.st_uid}:{status.st_gid}"
                )
    return checksums


class OldRegistry:
    """Clients reach it at NAME and `port`. start() expects CERTIFICATE and KEY on the machine."""

    port, has_tls, login = 5000, True, ("alice", USERS["alice"])
    storage, config_paths = None, ()
    packages = ()  # that only this source needs
    front_name = None  # of the machine `front` to which NAME points, if that is not `node`

    def __init__(self, node, front=None):
        self.node, self.front = node, front or node

    def storage_checksums(self):
        return file_checksums(self.node, [self.storage])

    def config_checksums(self):
        return file_checksums(self.node, self.config_paths)


class OpenContainer(OldRegistry):
    """Has only the image's configuration, and a named volume."""

    has_tls, login = False, ()
    storage = "/var/lib/containers/storage/volumes/registry-data/_data"

    def start(self):
        run_container(self.node, f"-p {self.port}:5000 -v registry-data:/var/lib/registry")


class DockerContainer(OpenContainer):
    """The same in Docker, whose daemon applies the restart policy."""

    packages = ("docker.io",)
    storage = "/var/lib/containers/docker/volumes/registry-data/_data"

    def start(self):
        start_docker(self.node)
        image = import_image(self.node, 2, "docker import")
        options = f"-p {self.port}:5000 -v registry-data:/var/lib/registry"
        self.node.shell(f"docker run -d --name registry --restart always {options} {image}")


class VariablesContainer(OldRegistry):
    """Has TLS and bcrypt users in REGISTRY_* variables. Its unit makes a new container at each start."""

    UNIT_PATH = "/etc/systemd/system/registry.service"
    UNIT = """[Unit]
Description=Container registry
After=network.target

[Service]
ExecStart=/usr/bin/podman run --rm --replace --pull=never --name registry -p {port}:5000 \\
    -v /srv/registry:/var/lib/registry -v /srv/certs:/certs:ro -v /srv/auth:/auth:ro \\
    -e REGISTRY_HTTP_TLS_CERTIFICATE=/certs/site.crt -e REGISTRY_HTTP_TLS_KEY=/certs/site.key \\
    -e REGISTRY_AUTH=htpasswd -e "REGISTRY_AUTH_HTPASSWD_REALM=Our registry" \\
    -e REGISTRY_AUTH_HTPASSWD_PATH=/auth/htpasswd -e REGISTRY_STORAGE_DELETE_ENABLED=true {image}
ExecStop=/usr/bin/podman stop --ignore registry
Restart=always

[Install]
WantedBy=multi-user.target
"""
    storage, config_paths = "/srv/registry", (UNIT_PATH, "/srv/certs", "/srv/auth")

    def start(self):
        write_users(self.node, "/srv/auth/htpasswd", BCRYPT)
        self.node.write(self.UNIT_PATH, self.UNIT.format(port=self.port, image=import_image(self.node, 2)))
        self.node.shell(f"mkdir {self.storage}; systemctl enable --now registry")


class ProxiedContainer(OldRegistry):
    """Is open, and published on loopback. The machine's nginx adds TLS and apr1 users."""

    SITE = """server {{
    listen 80;
    server_name {name};
    return 301 https://$host$request_uri;
}}

server {{
    listen {port} ssl;
    server_name {name};
    ssl_certificate {certificate};
    ssl_certificate_key {key};
    client_max_body_size 2G;
    auth_basic "Our registry";
    auth_basic_user_file /etc/nginx/.htpasswd;

    location / {{
        proxy_pass http://127.0.0.1:5000;
        proxy_set_header Host $http_host;
        proxy_set_header X-Forwarded-Proto $scheme;
    }}
}}
"""
    port, storage, config_paths = 443, "/srv/registry", ("/etc/nginx", "/srv/certs")

    def start(self):
        self.node.path(self.storage).mkdir()
        run_container(self.node, f"-p 127.0.0.1:5000:5000 -v {self.storage}:/var/lib/registry")
        write_users(self.node, "/etc/nginx/.htpasswd", APR1)
        site = self.SITE.format(name=NAME, port=self.port, certificate=CERTIFICATE, key=KEY)
        self.node.write("/etc/nginx/sites-available/registry", site)
        self.node.shell("ln -s /etc/nginx/sites-available/registry /etc/nginx/sites-enabled")
        self.node.shell("systemctl enable --now nginx")


class ProxiedPackage(OldRegistry):
    """Debian's service, open and on loopback. nginx adds TLS, and bcrypt users for /v2/."""

    CONFIG = IMAGE_CONFIG.replace("/var/lib/registry", "/var/lib/docker-registry").replace(":5000", "127.0.0.1:5000")
    SITE = """upstream docker-registry {{
    server 127.0.0.1:5000;
}}

# A 401 from nginx needs the header that the registry would send.
map $upstream_http_docker_distribution_api_version $api_version {{
    '' 'registry/2.0';
}}

server {{
    listen {port} ssl;
    server_name {name};
    ssl_certificate {certificate};
    ssl_certificate_key {key};
    ssl_protocols TLSv1.2 TLSv1.3;
    ssl_session_cache shared:registry:5m;
    client_max_body_size 0;
    chunked_transfer_encoding on;

    location /v2/ {{
        if ($http_user_agent ~ "^docker/1\\.[0-5]\\.") {{
            return 404;
        }}
        auth_basic "Our registry";
        auth_basic_user_file conf.d/registry.htpasswd;
        add_header Docker-Distribution-Api-Version $api_version always;

        proxy_pass http://docker-registry;
        proxy_set_header Host $http_host;
        proxy_set_header X-Real-IP $remote_addr;
        proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
        proxy_set_header X-Forwarded-Proto $scheme;
        proxy_read_timeout 600;
    }}
}}
"""
    port, storage = 443, "/var/lib/docker-registry"
    config_paths = ("/etc/docker/registry", "/etc/nginx", "/srv/certs")

    def start(self):
        self.node.write("/etc/docker/registry/config.yml", self.CONFIG)
        write_users(self.node, "/etc/nginx/conf.d/registry.htpasswd", BCRYPT)
        site = self.SITE.format(name=NAME, port=self.port, certificate=CERTIFICATE, key=KEY)
        self.node.write("/etc/nginx/conf.d/registry.conf", site)
        self.node.shell("systemctl unmask docker-registry; systemctl enable --now docker-registry nginx")


class Bucket:
    """A bucket of a Garage that runs at the clients' address until `node` is closed."""

    def __init__(self, node):
        self._namespace = node.lan.name
        self.region, self.name = garage.REGION, garage.BUCKET
        self.access_key, self.secret_key = garage.ACCESS_KEY, garage.SECRET_KEY
        self.endpoint = f"http://{CLIENT_ADDRESS}:{garage.S3_PORT}"
        config = node.folder / "garage.toml"
        config.write_text(garage.configuration(node.folder / "garage", CLIENT_ADDRESS, 1))
        command = ["ip", "netns", "exec", self._namespace, garage.find(), "-c", config]
        server = node.undo.enter_context(subprocess.Popen([*command, "server"], stderr=subprocess.DEVNULL))
        node.undo.callback(server.kill)

        def run_garage(*words):
            return subprocess.run([*command, *words], capture_output=True, text=True, check=False)

        garage.initialize([run_garage])

    def _list_after(self, key):
        return run(
            *("ip", "netns", "exec", self._namespace, "curl", "-sS", "--fail-with-body", "--noproxy", "*"),
            *("--aws-sigv4", f"aws:amz:{self.region}:s3", "--user", f"{self.access_key}:{self.secret_key}"),
            *("--header", "x-amz-content-sha256: UNSIGNED-PAYLOAD"),
            f"{self.endpoint}/{self.name}?marker={urllib.parse.quote(key, safe='')}",
        )

    def etags(self):
        etags = {}
        while page := re.findall("<Key>(.*?)</Key>.*?<ETag>(.*?)</ETag>", self._list_after(max(etags, default="!"))):
            etags.update(page)
        return etags


class S3Container(OldRegistry):
    """Distribution 3 with TLS and bcrypt users in a mounted config.yml, and the S3 keys in variables."""

    CONFIG = """version: 0.1
storage:
  s3:
    regionendpoint: {bucket.endpoint}
    region: {bucket.region}
    bucket: {bucket.name}
    rootdirectory: /images
    forcepathstyle: true
  redirect:
    disable: true
  delete:
    enabled: true
http:
  addr: :5000
  tls:
    certificate: /certs/site.crt
    key: /certs/site.key
auth:
  htpasswd:
    realm: Our registry
    path: /auth/htpasswd
"""
    VARIABLES = """REGISTRY_STORAGE_S3_ACCESSKEY={bucket.access_key}
REGISTRY_STORAGE_S3_SECRETKEY={bucket.secret_key}
OTEL_TRACES_EXPORTER=none
"""
    config_paths = ("/srv/registry", "/srv/certs", "/srv/auth")

    def start(self):
        self.bucket = Bucket(self.node)
        write_users(self.node, "/srv/auth/htpasswd", BCRYPT)
        self.node.write("/srv/registry/config.yml", self.CONFIG.format(bucket=self.bucket))
        self.node.write("/srv/registry/variables", self.VARIABLES.format(bucket=self.bucket), 0o600)
        mounts = f"-v /srv/registry/config.yml:{IMAGE_CONFIG_PATHS[3]}:ro -v /srv/certs:/certs:ro -v /srv/auth:/auth:ro"
        run_container(self.node, f"-p {self.port}:5000 --env-file /srv/registry/variables {mounts}", 3)

    def storage_checksums(self):
        return self.bucket.etags()


SOURCES = (OpenContainer, DockerContainer, VariablesContainer, ProxiedContainer, S3Container, ProxiedPackage)
