# SPDX-License-Identifier: GPL-2.0-or-later
"""On Garage, with TLS and roles, the OCI conformance suite has the results of a bare stock registry."""

import collections
import subprocess
import xml.etree.ElementTree as ET

import pytest

import garage
import golang
from registry import program, stock_program
from supervisord.gc import real
from supervisord.issuer import loopback
from supervisord.issuer.loopback import CA, PASSWORD, REGISTRY_PORT, VIP, Case

pytestmark = [pytest.mark.isolated("pid"), pytest.mark.long]

SOURCE = "github.com/opencontainers/distribution-spec/conformance@v0.0.0-20260831232431-97274622c111"


@pytest.fixture(scope="module", autouse=True)
def node(build):
    # The first calls need the network.
    suite = golang.cached("conformance") or golang.build("conformance", SOURCE)
    assert suite and garage.find() and stock_program(), "needs Go 1.24 and Garage"
    loopback.enter()


class OnGarage(Case):
    def run_suite(self, name, **environment):
        """Counts the results of each test, because the names are not unique."""
        results = self.directory / name
        environment["OCI_RESULTS_DIR"] = results
        suite = golang.cached("conformance")
        subprocess.run([suite], env=environment, cwd=self.directory, capture_output=True, check=False)
        tests = [(test.get("name"), test.get("status")) for test in ET.parse(results / "junit.xml").iter("testcase")]
        totals = collections.Counter(status for _, status in tests)
        print(f"{self.id()}, {name}: {dict(totals)}", flush=True)
        self.assertGreater(totals["passed"], 500)
        return collections.Counter(tests)

    def compare(self, version):
        new_bucket = self.enterContext(real.stores_of("garage"))
        self.configure(storage=new_bucket().yaml)
        self.add_user("ci", "--role pull --repository base/* --role admin --repository conformance/*")
        self.start_issuer()
        self.start_registry(version)
        login = {"OCI_USERNAME": "ci", "OCI_PASSWORD": PASSWORD, "SSL_CERT_FILE": CA}
        with_roles = self.run_suite("roles", OCI_REGISTRY=f"{VIP}:{REGISTRY_PORT}", **login)
        stock = stock_program() if version == 3 else program(version)
        with real.Registry(version, new_bucket().yaml, self.directory, program=stock) as registry:
            bare = self.run_suite("bare", OCI_REGISTRY=f"127.0.0.1:{registry.port}", OCI_TLS="disabled")
        self.assertFalse(with_roles != bare, f"only with roles: {with_roles - bare}; only bare: {bare - with_roles}")

    def test_distribution_2(self):
        self.compare(2)

    def test_distribution_3(self):
        self.compare(3)
