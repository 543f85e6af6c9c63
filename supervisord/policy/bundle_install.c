/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/bundle_install.h"

#include <errno.h>

bool bundle_install_has_failed(struct bundle_install install)
{
    return install.status > BUNDLE_INSTALL_DONE;
}

static const char *describe_error(int error)
{
    switch (error) {
    case ENOSPC:
    case EDQUOT:
        return "cannot save the files because its disk is full";
    case EROFS:
        return "cannot save the files because its disk is read-only";
    default:
        return "cannot install the files; see the log of regha-sync on that node";
    }
}

const char *bundle_install_describe(struct bundle_install install)
{
    switch (install.status) {
    case BUNDLE_INSTALL_DONE:
        return "has installed the files";
    case BUNDLE_INSTALL_UNABLE:
        return describe_error(install.error);
    case BUNDLE_INSTALL_REJECTED:
        return "has rejected the files; see the log of regha-sync on that node";
    case BUNDLE_INSTALL_CONFLICT:
        return "has files that conflict with the cluster's configuration";
    default:
        return "has not installed the files; see the log of regha-sync on that node";
    }
}
