/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/configtest/users.h"

#include "base/bundle.h"
#include "base/cleanup.h"
#include "base/file.h"
#include "base/text/htpasswd_fault.h"
#include "supervisord/distribution/registry_yaml.h"

void configtest_users_warn(const struct settings *settings, const struct settings_host_ops *host,
                           FILE *err)
{
    for (size_t i = 0; i < settings->registry_count; i++) {
        CLEANUP(file_free) struct file users = {.bytes = NULL};
        const struct registry_config_info *info;
        struct err ignored_err;

        if (host->get_registry_info(host->owner, &settings->registries[i].params, &info) < 0 ||
            file_read(info->htpasswd_path, BUNDLE_BYTES_MAX, &users, &ignored_err) < 0)
            continue;
        const struct htpasswd_fault fault = htpasswd_fault_find(users.bytes, users.length_bytes);
        if (fault.reason)
            fprintf(err, "warning: %s:%u: %s\n", info->htpasswd_path, fault.line, fault.reason);
    }
}
