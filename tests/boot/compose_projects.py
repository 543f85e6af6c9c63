# SPDX-License-Identifier: GPL-2.0-or-later
"""Registries in Docker Compose, with the proxies, units and packet filters that surround them."""

import shutil

import client_programs
from boot.old_registries import BCRYPT, CERTIFICATE, KEY, USERS, OldRegistry, import_image, start_docker, write_users
from boot.recommended import ADDRESSES, NAME
from boot.rights import ACTIONS, ALLOWED, LOGINS, SOURCES, grant
from boot.switch_bed import SEPARATE_NODE
from waiting import wait_for

PROJECT = "/srv/app"
COMPOSE_FILE = f"{PROJECT}/docker-compose.yml"
ALL_USERS, WRITERS = "/srv/auth/htpasswd", "/srv/auth/writers"
WIKI, WIKI_TEXT = "wiki.example.org", "Our wiki"
OLD_ADDRESS = ADDRESSES["n1"]

REGISTRY = """services:
  registry:
    image: registry:2
    volumes:
      - ./data:/var/lib/registry
      - /srv/auth:/srv/auth:ro
      - /srv/certs:/srv/certs:ro
"""
OPEN_REGISTRY = f"""{REGISTRY}    restart: always
    environment:
      REGISTRY_STORAGE_DELETE_ENABLED: "true"
"""
LOGIN_VARIABLES = f"""      REGISTRY_AUTH: htpasswd
      REGISTRY_AUTH_HTPASSWD_REALM: Our registry
      REGISTRY_AUTH_HTPASSWD_PATH: {ALL_USERS}
"""
WIKI_SERVICE = """  wiki:
    image: busybox
    restart: always
    command: httpd -f -h /www
    stop_signal: SIGKILL
    volumes:
      - /srv/wiki:/www:ro
"""
UNIT = """[Unit]
Requires=docker.service
After=docker.service

[Service]
{service}

[Install]
WantedBy=multi-user.target
"""
FILTER_UNIT = """[Unit]
Before=docker.service

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=-/usr/sbin/iptables -N DOCKER-USER
ExecStart=/usr/sbin/iptables -I DOCKER-USER -i eth0 ! -s {address} -p tcp --dport 5000 -j DROP

[Install]
WantedBy=docker.service
"""
NGINX_CONF = """user root;
daemon off;
events {{}}
http {{
    client_max_body_size 0;
    proxy_set_header Host $http_host;
    proxy_set_header X-Forwarded-Proto $scheme;
{servers}}}
"""


class Project(OldRegistry):
    """`rights` are those that its operator intends. `pages` has a text for each host, port and path of other sites."""

    packages = ("caddy", "docker.io", "apache2", "haproxy", "ufw")
    storage, config_paths = f"{PROJECT}/data", (PROJECT, "/srv/auth", "/srv/certs", "/etc/ufw/user.rules")
    services, rights, pages = "", frozenset(), ()
    unit_service = None  # the [Service] section of app.service
    backend = None  # of a proxy, if the operator changes it at the cutover

    def start(self):
        plugin = self.node.path("/usr/libexec/docker/cli-plugins/docker-compose")
        plugin.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(client_programs.fetch("docker-compose", "docker-compose") / "docker-compose", plugin)
        start_docker(self.node)
        import_image(self.node, 2, "docker import")
        write_users(self.node, ALL_USERS, BCRYPT)
        self.node.shell(f"grep ^alice: {ALL_USERS} >{WRITERS}")
        self.node.write("/srv/wiki/index.html", WIKI_TEXT)
        self.node.write(COMPOSE_FILE, self.services)
        self.prepare()
        if self.unit_service:
            self.node.write("/etc/systemd/system/app.service", UNIT.format(service=self.unit_service))
            self.node.shell("systemctl enable --now app")
        else:
            self.compose("up -d")

    def compose(self, arguments):
        return self.node.shell(f"cd {PROJECT}; docker compose {arguments}")

    def is_running(self):
        return self.node.try_shell("pgrep -f '^registry serve'")[0] == 0

    def surroundings(self):
        """What the way back must restore."""
        files = {path: value for path, value in self.config_checksums().items() if not path.startswith(self.storage)}
        files.pop(f"{COMPOSE_FILE}~", None)  # The printed `mv --backup` keeps the operator's later edits.
        return files | {
            "containers": sorted(self.node.shell("docker ps --all --format '{{.Names}} {{.State}}'").splitlines()),
            "unit": self.node.show("app", "ActiveState", "UnitFileState", "DropInPaths"),
        }

    def import_programs(self, *names):
        """Makes an image from each of these programs. ldd omits the loader of one that needs no library."""
        for name in names:
            self.node.shell(f"""mkdir -p image/{{bin,etc,run,tmp,var/lib/{name},var/log/{name}}}
                cp /etc/passwd /etc/group image/etc; cp $(command -v {name}) image/bin
                cp -L --parents $({{ ldd image/bin/{name}; ldd /bin/true; }} | grep -o '/[^ ]*' | sort -u) image
                tar -C image -c . | docker import -c 'ENTRYPOINT ["{name}"]' - {name}
                rm -r image""")

    def limit_published_port(self, address):
        self.node.write("/etc/systemd/system/port-filter.service", FILTER_UNIT.format(address=address))
        self.node.shell("systemctl enable --now port-filter")

    def enable_ufw(self, rule):
        """Servers start after ufw only if the boot includes network.target, which a network manager adds."""
        self.node.shell("systemctl add-wants multi-user.target network.target")
        self.node.shell(f"ufw allow 22/tcp; ufw {rule}; ufw --force enable; systemctl enable ufw")


class Alone(Project):
    """Has no login. A rule in DOCKER-USER admits one address."""

    has_tls, login = False, ()
    services = f'{OPEN_REGISTRY}    ports: ["0.0.0.0:5000:5000"]\n'
    rights = grant([ALLOWED], LOGINS, ACTIONS)

    def prepare(self):
        self.limit_published_port(ALLOWED)


class StartedByUnit(Project):
    """Has TLS and users, and refuses deletions. It is in the host's network, where ufw admits one address."""

    port = 443
    services = f"""{REGISTRY}    network_mode: host
    environment:
      REGISTRY_HTTP_ADDR: ":443"
      REGISTRY_HTTP_TLS_CERTIFICATE: {CERTIFICATE}
      REGISTRY_HTTP_TLS_KEY: {KEY}
{LOGIN_VARIABLES}"""
    unit_service = f"""ExecStart=/usr/bin/docker compose -f {COMPOSE_FILE} up
ExecStop=/usr/bin/docker compose -f {COMPOSE_FILE} down
Restart=always"""
    rights = grant([ALLOWED], USERS, ("pull", "push"))

    def prepare(self):
        self.enable_ufw(f"allow proto tcp from {ALLOWED} to any port 443")


class BesideInterface(Project):
    """As in Joxit's image, an nginx serves the interface and forwards /v2 to the service's name."""

    has_tls = False
    services = f"""{OPEN_REGISTRY}{LOGIN_VARIABLES}    ports: ["5000:5000"]
  ui:
    image: nginx
    restart: always
    depends_on: [registry]
    ports: ["8080:80"]
    volumes:
      - ./ui.conf:/etc/nginx/nginx.conf:ro
"""
    SERVER = """    server {
        location / { return 200 "Our images"; }
        location /v2 { proxy_pass http://registry:5000; }
    }
"""
    rights = grant(SOURCES, USERS, ACTIONS)
    pages = ((f"{NAME}:8080", "/", "Our images"), (f"{NAME}:8080", "/v2/_catalog", "team/app0"))

    def prepare(self):
        self.import_programs("nginx")
        self.node.write(f"{PROJECT}/ui.conf", NGINX_CONF.format(servers=self.SERVER))


class Proxied(Project):
    """The proxy has TLS, the users, a rule for addresses and a second site. bob may only pull."""

    port = 443
    rights = grant([ALLOWED], ["alice"], ACTIONS) | grant([ALLOWED], ["bob"], ["pull"])
    pages = ((f"{WIKI}:443", "/", WIKI_TEXT),)
    proxy_file = reload_command = None
    backend = "registry:5000"

    def set_backend(self, backend):
        self.front.write(self.proxy_file, self.front.read(self.proxy_file).replace(self.backend, backend))
        self.backend = backend
        self.front.shell(self.reload_command)


class BehindNginx(Proxied):
    services = f"""{OPEN_REGISTRY}{WIKI_SERVICE}  proxy:
    image: nginx
    restart: always
    depends_on: [registry, wiki]
    ports: ["443:443"]
    volumes:
      - ./nginx.conf:/etc/nginx/nginx.conf:ro
      - /srv/auth:/srv/auth:ro
      - /srv/certs:/srv/certs:ro
"""
    SERVERS = f"""    ssl_certificate {CERTIFICATE};
    ssl_certificate_key {KEY};
    server {{
        listen 443 ssl;
        server_name {NAME};
        allow {ALLOWED};
        allow {OLD_ADDRESS};
        deny all;
        location /v2/ {{
            auth_basic "Our registry";
            auth_basic_user_file {ALL_USERS};
            limit_except GET {{ auth_basic_user_file {WRITERS}; }}
            proxy_pass http://registry:5000;
        }}
    }}
    server {{
        listen 443 ssl;
        server_name {WIKI};
        location / {{ proxy_pass http://wiki; }}
    }}
"""
    proxy_file, reload_command = f"{PROJECT}/nginx.conf", "docker exec app-proxy-1 nginx -s reload"

    def find_serving_workers(self):
        master = "$(docker inspect --format '{{.State.Pid}}' app-proxy-1)"
        return set(self.front.shell(f"pgrep --parent {master} --exact --full 'nginx: worker process *'").split())

    def set_backend(self, backend):
        """The reload returns while the former workers still accept connections, which they then close."""
        former_workers = self.find_serving_workers()
        super().set_backend(backend)
        wait_for("new workers of nginx", lambda: not former_workers & self.find_serving_workers())

    def prepare(self):
        self.import_programs("nginx", "busybox")
        self.node.write(self.proxy_file, NGINX_CONF.format(servers=self.SERVERS))


class BehindCaddy(Proxied):
    """A unit starts the project, and removes its containers at each shutdown."""

    services = f"""{OPEN_REGISTRY}{WIKI_SERVICE}  proxy:
    image: caddy
    restart: unless-stopped
    command: run --config /etc/caddy/Caddyfile --adapter caddyfile
    ports: ["443:443"]
    volumes:
      - ./Caddyfile:/etc/caddy/Caddyfile:ro
      - /srv/auth:/srv/auth:ro
      - /srv/certs:/srv/certs:ro
"""
    unit_service = f"""Type=oneshot
RemainAfterExit=yes
WorkingDirectory={PROJECT}
ExecStart=/usr/bin/docker compose up -d
ExecStop=/usr/bin/docker compose down"""
    CADDYFILE = f"""{{
    auto_https off
}}
https://{NAME} {{
    tls {CERTIFICATE} {KEY}
    @outside not remote_ip {ALLOWED} {OLD_ADDRESS}
    @forbidden {{
        not method GET HEAD
        not vars {{http.auth.user.id}} alice
    }}
    route {{
        respond @outside 403
        basicauth {{
            import {ALL_USERS}.caddy
        }}
        respond @forbidden 403
        reverse_proxy registry:5000
    }}
}}
https://{WIKI} {{
    tls {CERTIFICATE} {KEY}
    reverse_proxy wiki:80
}}
"""
    proxy_file = f"{PROJECT}/Caddyfile"
    reload_command = "docker exec app-proxy-1 caddy reload --config /etc/caddy/Caddyfile --adapter caddyfile"

    def prepare(self):
        self.import_programs("caddy", "busybox")
        self.node.write(f"{ALL_USERS}.caddy", self.node.read(ALL_USERS).replace(":", " "))
        self.node.write(self.proxy_file, self.CADDYFILE)


class BehindTraefik(Proxied):
    """The routes and their rules are labels of the registry's container, so there is no backend to change."""

    LABELS = f"""      traefik.http.routers.read.rule: Host(`{NAME}`) && (Method(`GET`) || Method(`HEAD`))
      traefik.http.routers.read.middlewares: inside,users
      traefik.http.routers.write.rule: Host(`{NAME}`)
      traefik.http.routers.write.middlewares: inside,writers
      traefik.http.middlewares.inside.ipallowlist.sourcerange: {ALLOWED},{OLD_ADDRESS}
      traefik.http.middlewares.users.basicauth.usersfile: {ALL_USERS}
      traefik.http.middlewares.writers.basicauth.usersfile: {WRITERS}
"""
    services = f"""{OPEN_REGISTRY}    labels:
      traefik.enable: "true"
      traefik.http.services.registry.loadbalancer.server.port: "5000"
{LABELS}{WIKI_SERVICE}    labels:
      traefik.enable: "true"
      traefik.http.routers.wiki.rule: Host(`{WIKI}`)
      traefik.http.services.wiki.loadbalancer.server.port: "80"
  proxy:
    image: traefik
    restart: always
    command:
      - --global.checknewversion=false
      - --entrypoints.secure.address=:443
      - --entrypoints.secure.http.tls=true
      - --providers.docker.exposedbydefault=false
      - --providers.file.directory=/dynamic
    ports: ["443:443"]
    volumes:
      - /run/docker.sock:/var/run/docker.sock:ro
      - ./dynamic:/dynamic:ro
      - /srv/auth:/srv/auth:ro
      - /srv/certs:/srv/certs:ro
"""
    backend = None
    CERTIFICATES = f"tls:\n  certificates:\n    - certFile: {CERTIFICATE}\n      keyFile: {KEY}\n"

    def prepare(self):
        shutil.copy(client_programs.fetch("traefik", "traefik") / "traefik", self.node.path("/usr/bin"))
        self.import_programs("traefik", "busybox")
        self.node.write(f"{PROJECT}/dynamic/tls.yml", self.CERTIFICATES)


class BehindApache(Proxied):
    """The registry is published on loopback. The rule for addresses is in ufw."""

    services = f'{OPEN_REGISTRY}    ports: ["127.0.0.1:5000:5000"]\n'
    SITES = f"""SSLCertificateFile {CERTIFICATE}
SSLCertificateKeyFile {KEY}
<VirtualHost *:443>
    ServerName {NAME}
    SSLEngine on
    ProxyPreserveHost on
    RequestHeader set X-Forwarded-Proto https
    ProxyPass /v2 http://127.0.0.1:5000/v2
    <Location /v2>
        AuthType Basic
        AuthName "Our registry"
        AuthUserFile {ALL_USERS}
        Require user alice
        <RequireAll>
            Require valid-user
            Require method GET
        </RequireAll>
    </Location>
</VirtualHost>
<VirtualHost *:443>
    ServerName {WIKI}
    SSLEngine on
    DocumentRoot /srv/wiki
    <Directory /srv/wiki>
        Require all granted
    </Directory>
</VirtualHost>
"""
    proxy_file, reload_command = "/etc/apache2/sites-available/ours.conf", "systemctl reload apache2"
    backend = "127.0.0.1:5000"

    def prepare(self):
        self.node.write(self.proxy_file, self.SITES)
        self.node.shell("a2enmod ssl proxy_http headers; a2ensite ours; systemctl enable --now apache2")
        self.enable_ufw(f"allow proto tcp from {ALLOWED} to any port 443")


class BehindHaproxy(Proxied):
    """The proxy has its own machine, and a rule in DOCKER-USER admits only that one."""

    services, front_name = Alone.services, SEPARATE_NODE
    CONFIG = f"""global
    maxconn 200
defaults
    mode http
    timeout connect 5s
    timeout client 1m
    timeout server 1m
userlist users
    user alice insecure-password '{USERS["alice"]}'
    user bob insecure-password '{USERS["bob"]}'
frontend sites
    bind :::443 v4v6 ssl crt /etc/haproxy/site.pem
    http-request return content-type text/plain string "{WIKI_TEXT}" if {{ ssl_fc_sni {WIKI} }}
    default_backend registry
backend registry
    http-request deny unless {{ src {ALLOWED} {OLD_ADDRESS} }}
    http-request auth unless {{ http_auth(users) }}
    http-request deny unless METH_GET || {{ http_auth_user -m str alice }}
    http-request set-header X-Forwarded-Proto https
    server registry {OLD_ADDRESS}:5000 check
"""
    proxy_file, reload_command = "/etc/haproxy/haproxy.cfg", "systemctl reload haproxy"
    backend = f"{OLD_ADDRESS}:5000"

    def prepare(self):
        self.limit_published_port(self.front.address)
        self.front.write("/etc/haproxy/site.pem", self.node.read(CERTIFICATE) + self.node.read(KEY), 0o600)
        self.front.write(self.proxy_file, self.CONFIG)
        self.front.shell("systemctl enable --now haproxy")


PROJECTS = (Alone, StartedByUnit, BesideInterface, BehindNginx, BehindCaddy, BehindTraefik, BehindApache, BehindHaproxy)
