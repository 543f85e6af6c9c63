# SPDX-License-Identifier: GPL-2.0-or-later
# For the RHEL family and Fedora; regha-operate(7) describes upgrades and removal.
#   git archive --prefix=regha-VERSION/ -o ~/rpmbuild/SOURCES/regha-VERSION.tar.gz HEAD
#   rpmbuild -bb rpm/regha.spec
Name:           regha
# A source RPM cannot read debian/changelog, which sets the version. tests/etc/version_test.py compares the two.
Version:        0.8.0~dev
Release:        1%{?dist}
Summary:        High availability for a container registry
License:        GPL-2.0-or-later
Source0:        %{name}-%{version}.tar.gz

BuildRequires:  cmake >= 4.4
BuildRequires:  gcc >= 16
BuildRequires:  lowdown
BuildRequires:  ninja-build
BuildRequires:  pkgconfig
BuildRequires:  systemd-rpm-macros
BuildRequires:  libev-devel
BuildRequires:  pkgconfig(json-c)
BuildRequires:  pkgconfig(libcap-ng)
BuildRequires:  pkgconfig(libconfig)
BuildRequires:  pkgconfig(libcurl) >= 7.74
BuildRequires:  pkgconfig(libmicrohttpd)
BuildRequires:  pkgconfig(libnftables)
BuildRequires:  pkgconfig(libnl-3.0)
BuildRequires:  pkgconfig(libsodium)
BuildRequires:  pkgconfig(libcrypto)
BuildRequires:  pkgconfig(libxcrypt)
BuildRequires:  pkgconfig(libsystemd)
BuildRequires:  pkgconfig(yaml-0.1)
Requires:       polkit
Requires:       systemd
Requires(post): coreutils
Requires(post): systemd
Requires(post): (policycoreutils-python-utils if selinux-policy)
Requires(preun): systemd
Requires(postun): systemd
Requires(posttrans): systemd

%description
regha runs on each node of a small cluster and keeps a container registry
(Distribution) available at one virtual IP address. It fails the address over
with VRRP (RFC 9568), probes the registry and its storage, and runs the
registry with the same configuration either on all nodes, with load balancing,
or only on the active node. The images are stored in Garage, MinIO, other S3
storage or a shared directory.

%prep
%autosetup

%build
%cmake -G Ninja -DCMAKE_BUILD_TYPE=Release -DBUILD_TESTING=OFF -DCMAKE_INSTALL_PREFIX=%{_prefix}
%cmake_build

%install
%cmake_install
install -d %{buildroot}%{_sysconfdir}/regha/credentials

%pre -f etc/before-upgrade

# The systemd macros are not used, because they restart all units at once and stop regha-drain.service,
# which would hand the VIPs to another node.
%post
%{_exec_prefix}/lib/regha/after-install
# The default label lib_t does not let systemd start these programs as services.
if selinuxenabled 2>/dev/null; then
    semanage fcontext --add --type bin_t '%{_exec_prefix}/lib/regha(/.*)?' 2>/dev/null || :
    restorecon -R %{_exec_prefix}/lib/regha || :
fi

%preun
if [ $1 -eq 0 ] && [ -d /run/systemd/system ]; then
    systemctl disable --now regha-drain.service
    systemctl disable --now regha-proxy.service
    systemctl disable --now reghad.service
    %{_exec_prefix}/lib/regha/regha-net --remove-filter || :
fi

# Runs after the files of the previous version have been removed.
%posttrans
%{_exec_prefix}/lib/regha/after-install --restart

%postun
if [ $1 -eq 0 ] && selinuxenabled 2>/dev/null; then
    semanage fcontext --delete '%{_exec_prefix}/lib/regha(/.*)?' 2>/dev/null || :
fi
if [ -d /run/systemd/system ]; then
    systemctl daemon-reload
fi

%files
%license LICENSE
%doc README.md NEWS.md SECURITY.md ARCHITECTURE.md
%{_docdir}/regha/examples
%dir %{_sysconfdir}/regha
%dir %attr(0700,root,root) %{_sysconfdir}/regha/credentials
%config(noreplace) %{_sysconfdir}/needrestart/conf.d/regha.conf
%{_sbindir}/reghad
%{_bindir}/reghactl
%{_exec_prefix}/lib/regha
%{_unitdir}/regha*
%{_systemdgeneratordir}/regha-credentials
%{_systemdgeneratordir}/regha-registry-slots
%{_sysusersdir}/regha.conf
%{_tmpfilesdir}/regha.conf
%{_sysctldir}/50-regha.conf
%{_journalcatalogdir}/regha.catalog
%{_datadir}/polkit-1/rules.d/50-regha.rules
%{_datadir}/regha
%{_datadir}/bash-completion/completions/reghactl
%{_mandir}/man[1578]/regha*

%changelog
