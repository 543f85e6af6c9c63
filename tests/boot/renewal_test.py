# SPDX-License-Identifier: GPL-2.0-or-later
"""The login and the certificate's renewal under the systemd units."""
import json
import ssl
import subprocess

import pytest

from boot import run
from boot.nspawn_machine import Machine
from boot.run import expect
from registry_client import RegistryClient, authorization
from waiting import wait_for

CONFIG = f'nodes = ( {{ name = "n1"; address = "{Machine.ADDRESS}"; }} );\n' + run.SELECTED_CONFIG[run.SELECTED_CONFIG.index("virtual_routers"):]


def reghactl(machine, *words):
    return json.loads(machine.run("sh", "-c", f"reghactl -j {' '.join(words)} 2>/dev/null"))


def get_status(machine, login=None, tls=None, timeout_s=30):
    """The status of /v2/ for a client, or None."""
    client = RegistryClient(machine.client, f"{run.VIP}:5000", tls, timeout_s=timeout_s)
    try:
        return client.send("GET", "/v2/", headers=authorization(login)).status
    except OSError:
        return None


def probe_reads_with_its_login(machine):
    reghactl(machine, "user add alice")
    expect(not run.answers(machine), "the registry is open")
    wait_for("a deep probe", lambda: any(row["name"] == "registry-read" and "MANIFEST_UNKNOWN" in row["last_result"]
                                         for row in reghactl(machine, "show probes")), 30, 0.2)


def users_change_without_restart(machine):
    def status(password):
        return str(get_status(machine, ("bob", password)))

    before = reghactl(machine, "show registries")[0]
    expect(before["backend"] == "systemd", f"the registry has no unit: {before}")
    password = reghactl(machine, "user add bob")["password"]
    expect(status(password) == "200", "the new user is refused")
    reghactl(machine, "user remove bob")
    expect(status(password) == "401", "the removed user is accepted")
    expect(reghactl(machine, "show registries")[0]["pid"] == before["pid"], "the registry was restarted")


def service_renews_when_due(machine):
    expect(machine.show("regha-renew.timer", "ActiveState") == "active", "the timer does not run")
    first = reghactl(machine, "certificate install --own-ca")["sha256"]
    machine.run("systemctl", "start", "regha-renew.service")
    expect(reghactl(machine, "certificate show")["sha256"] == first, "renewed too early")
    machine.write("/etc/regha/regha.conf", CONFIG.replace(f'"{run.VIP}"', f'"{run.VIP}", "10.77.0.101"'))
    machine.run("systemctl", "start", "regha-renew.service")
    expect("10.77.0.101" in reghactl(machine, "certificate show")["names"], "not renewed for a new VIP")


def expired_certificate_is_renewed_at_boot(machine):
    machine.run("systemctl", "stop", "reghad")
    subprocess.run(f"openssl req -new -key tls.key -subj /CN=r -addext subjectAltName=IP:{run.VIP} | openssl x509 -req "
                   "-copy_extensions copy -CA ca.crt -CAkey ca.key -days -1 >tls.crt",
                   shell=True, cwd=machine.root / "etc/regha", check=True)
    ca = machine.root / "etc/regha/ca.crt"
    machine.run("rm", "-r", "/var/lib/regha/bundles")
    expired = reghactl(machine, "certificate show")["sha256"]
    machine.run("systemctl", "start", "reghad")
    tls = ssl.create_default_context(cafile=ca)
    wait_for("a certificate that verifies", lambda: get_status(machine, tls=tls, timeout_s=5) == 401, 60, 0.2)
    expect(reghactl(machine, "certificate show")["sha256"] != expired, "not renewed")
    for name in ("CapabilityBoundingSet", "IPAddressDeny", "SystemCallErrorNumber"):
        expect(machine.show("regha-renew.service", name) == machine.show("regha-sync.service", name), name)


@pytest.fixture(scope="module")
def machine():
    with run.booted(CONFIG) as machine:
        yield machine


@pytest.mark.long
@pytest.mark.steps
@pytest.mark.parametrize("case", [run.it_is_installed, run.units_are_well_formed, run.all_start, probe_reads_with_its_login,
                                  users_change_without_restart, service_renews_when_due,
                                  expired_certificate_is_renewed_at_boot])
def test_renewal(machine, case):
    return run.run_case(case, machine)
