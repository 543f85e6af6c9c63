# SPDX-License-Identifier: GPL-2.0-or-later
"""The Debian packages that a build of regha needs, apart from the compiler."""

PACKAGES = [
    "ccache",
    "libc6-dev",
    "make",
    "cmake",
    "ninja-build",
    "pkg-config",
    "python3",
    "libev-dev",
    "libcap-ng-dev",
    "libsystemd-dev",
    "libnl-3-dev",
    "libnl-route-3-dev",
    "libnftables-dev",
    "libmnl-dev",
    "libcurl4-openssl-dev",
    "libconfig-dev",
    "libyaml-dev",
    "libssl-dev",
    "libcrypt-dev",
    "libjson-c-dev",
    "libsodium-dev",
    "libmicrohttpd-dev",
]
