# SPDX-License-Identifier: GPL-2.0-or-later
"""Certificates of a private CA with an intermediate, good and bad, and a wrong clock."""

import shutil
import subprocess

NAME = "registry.example.org"
SCRIPT = f"""set -e
new="-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
usage=keyUsage=critical,keyCertSign
ca="basicConstraints=critical,CA:TRUE $usage" name=subjectAltName=DNS:{NAME}
sign() {{ openssl x509 -req -in $1.csr -CA $2.crt -CAkey $2.key -days $3 -extfile <(printf '%s\\n' "${{@:4}}"); }}
openssl req -x509 $new -days 900 -subj /CN=root -addext $usage -keyout root.key -out root.crt
for each in middle leaf; do openssl req -new $new -subj /CN=$each -keyout $each.key -out $each.csr; done
sign middle root 800 $ca >middle.crt
sign leaf middle 90 $name >leaf-only.pem
cat leaf-only.pem middle.crt >good.pem
cat leaf-only.pem root.crt >wrong-issuer.pem
sign middle root -1 $ca | cat leaf-only.pem - >expired-issuer.pem
sign middle root 800 basicConstraints=CA:FALSE | cat leaf-only.pem - >issuer-is-no-ca.pem
sign leaf middle 90 subjectAltName=DNS:wiki.example.org | cat - middle.crt >other-host.pem
sign leaf middle 90 subjectAltName=IP:198.51.100.1 | cat - middle.crt >other-address.pem
sign leaf middle 90 'subjectAltName=DNS:*.example.org' | cat - middle.crt >wildcard.pem
sign leaf root 90 $name >from-root.pem
for n in 1 2; do
    sign leaf root 90 $name 'authorityInfoAccess=caIssuers;URI:http://ca.example.org/' >issuer-url-$n.pem
done
sign leaf root 90 $name 1.3.6.1.4.1.11129.2.4.2=DER:04020000 >public-leaf-only.pem
"""


def make(directory):
    """Writes the files of SCRIPT. Each *.pem belongs to leaf.key, and clients trust root.crt."""
    directory.mkdir()
    subprocess.run(["bash", "-c", SCRIPT], cwd=directory, check=True, capture_output=True)


def aged_script(name, age_days, stem):
    """A shell script that writes `stem`.key and `stem`.crt: self-signed, for 90 days from `age_days` ago.

    `name` is a subjectAltName. Of OpenSSL 3.0's commands, only `ca` can set the start.
    """
    return rf"""(set -e; cd "$(mktemp -dp /run)"; touch index; echo 01 >serial
        printf '[ca]\ndatabase=index\nserial=serial\npolicy=any\ncopy_extensions=copy\n[any]\nCN=optional\n' >ca.cnf
        openssl req -new -nodes -newkey rsa:2048 -subj /CN=test -addext subjectAltName={name} \
            -keyout {stem}.key -out request
        openssl ca -batch -notext -config ca.cnf -name ca -md sha256 -outdir . -selfsign \
            -keyfile {stem}.key -in request -out {stem}.crt \
            -startdate "$(date -ud '{-age_days} days' +%y%m%d%H%M%SZ)" \
            -enddate "$(date -ud '{90 - age_days} days' +%y%m%d%H%M%SZ)")"""


def shifted_clock(build, directory, days, mounted_at=None):
    """The environment of a program whose clock is `days` ahead. It sees `directory` at `mounted_at`."""
    library = directory / "libshifted_clock.so"
    if not library.exists():
        shutil.copy(build / "tests" / library.name, library)
    return {
        "LD_PRELOAD": f"{mounted_at or directory}/{library.name}",
        "SHIFTED_CLOCK_DAYS": str(days),
        "ASAN_OPTIONS": "verify_asan_link_order=0",
    }
