# SPDX-License-Identifier: GPL-2.0-or-later
# Wraps the finished tree of etc/self-contained-package, which defines the regha_* macros.
#
# The package also installs where rpm's database does not know the host's software. So its dependencies are weak, and
# its scriptlets are in Lua, because a shell scriptlet would require a package of /bin/sh. Setup checks for polkit.
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none
%global _rpmfilename %%{NAME}-%%{VERSION}-%%{RELEASE}.%%{ARCH}.rpm
%global source_date_epoch_from_changelog 0
# With SOURCE_DATE_EPOCH, the same tree always gives the same package.
%global use_source_date_epoch_as_buildtime 1
%global clamp_mtime_to_source_date_epoch 1
%global _buildhost localhost

Name:           regha
Version:        %{regha_version}
Release:        1
Summary:        High availability for a container registry
License:        GPL-2.0-or-later AND AGPL-3.0-only AND Apache-2.0 AND LicenseRef-regha-components
AutoReqProv:    no
Recommends:     systemd, dbus, polkit
Recommends:     (policycoreutils-python-utils if selinux-policy)

%description
regha runs on each node of a small cluster and keeps a container registry
available at one virtual IP address. This self-contained package includes
Distribution, Garage and all libraries. /usr/share/doc/regha/components lists
their versions and licenses.

%install
cp -al "%{regha_root}/." "%{buildroot}"

%pre -p <lua>
assert(os.execute([==[
%include %{regha_before_upgrade}
]==]))

%post -p <lua>
-- The default label lib_t suits the libraries, but does not let systemd start the programs as services.
assert(os.execute([[
    if selinuxenabled 2>/dev/null; then
        semanage fcontext --add --type bin_t '/usr/lib/regha/[^/]+' 2>/dev/null
        restorecon -R /usr/lib/regha
        command -v semanage >/dev/null || chcon --type bin_t /usr/lib/regha/*
    fi
    /usr/lib/regha/after-install
]]))

%preun -p <lua>
if tonumber(arg[2]) > 0 then
    assert(os.execute("/usr/lib/regha/bundled-programs replaced"))
else
    assert(os.execute([[
        if [ -d /run/systemd/system ]; then
            systemctl disable --now regha-drain.service
            systemctl disable --now regha-proxy.service
            systemctl disable --now reghad.service
            /usr/lib/regha/regha-net --remove-filter || :
        fi
        if selinuxenabled 2>/dev/null; then semanage fcontext --delete '/usr/lib/regha/[^/]+' 2>/dev/null; fi
        /usr/lib/regha/bundled-programs removed
    ]]))
end

%postun -p <lua>
os.execute("[ ! -d /run/systemd/system ] || systemctl daemon-reload")

%posttrans -p <lua>
assert(os.execute("/usr/lib/regha/after-install --restart"))

%files -f "%{regha_files}"
%defattr(-,root,root,-)
