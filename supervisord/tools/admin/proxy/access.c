/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/proxy/access.h"

#include <errno.h>
#include <glob.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/net/node_proxy.h"
#include "supervisord/settings/proxy_gate.h"
#include "supervisord/tools/admin/check/intent.h"

#define LOCAL_RULES_BYTES_MAX ((size_t)16 * 1024 * 1024)

/* An unreadable file counts as a match. */
static bool have_local_rules(bool (*matches)(const char *rules))
{
    CLEANUP(globfree) glob_t paths = {};

    (void)glob(NODE_PROXY_LOCAL_RULES_DIR "/*.conf", 0, NULL, &paths);
    for (size_t i = 0; i < paths.gl_pathc; i++) {
        CLEANUP(file_free) struct file file = {};
        struct err ignored_err;

        if (file_read(paths.gl_pathv[i], LOCAL_RULES_BYTES_MAX, &file, &ignored_err) < 0 ||
            matches(file.bytes))
            return true;
    }
    return false;
}

int admin_proxy_access_record(const char *cluster_rules, struct err *err)
{
    return proxy_gate_set_mandatory(admin_check_intent_may_control_access(cluster_rules) ||
                                        have_local_rules(admin_check_intent_may_control_access),
                                    err);
}

static bool has_denial(const char *rules)
{
    return strstr(rules, "deny");
}

/* nginx takes the first `allow` or `deny` that matches, and reads the cluster's rules first. */
int admin_proxy_access_check_local_denials(const char *cluster_rules, struct err *err)
{
    if (!strstr(cluster_rules, "allow") || !have_local_rules(has_denial))
        return 0;
    return err_set(
        err, EPERM,
        "an `allow` in these rules would override a `deny` in " NODE_PROXY_LOCAL_RULES_DIR
        "; move the `deny` into these rules, or add --force");
}
