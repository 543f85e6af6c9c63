/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/proxy/access.h"

#include <errno.h>
#include <fnmatch.h>
#include <glob.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/macro.h"
#include "base/net/node_proxy.h"
#include "base/strbuf.h"
#include "supervisord/settings/proxy_gate.h"

#define BLANKS                " \t\r\n"
#define DIRECTIVE_BYTES       4096
#define LOCAL_RULES_BYTES_MAX ((size_t)16 * 1024 * 1024)

/* A final '*' stands for any remainder. Whatever this list lacks may select clients or requests. */
static bool is_neutral(const char *directive)
{
    static const char *const patterns[] = {"",
                                           "access_log *",
                                           "add_header *",
                                           "charset *",
                                           "chunked_transfer_encoding *",
                                           "client_body_*",
                                           "client_max_body_size 0",
                                           "error_log *",
                                           "expires *",
                                           "gzip*",
                                           "keepalive_*",
                                           "location /v2/",
                                           "log_not_found *",
                                           "proxy_buffer*",
                                           "proxy_hide_header *",
                                           "proxy_http_version *",
                                           "proxy_ignore_*",
                                           "proxy_pass https://$regha_upstream",
                                           "proxy_pass_header *",
                                           "proxy_read_timeout *",
                                           "proxy_redirect *",
                                           "proxy_request_buffering *",
                                           "proxy_send_timeout *",
                                           "proxy_set_header *",
                                           "send_timeout *",
                                           "server_tokens *"};

    if (strcasestr(directive, "authorization") || strcasestr(directive, "access-control"))
        return false;
    for (size_t i = 0; i < ARRAY_SIZE(patterns); i++)
        if (fnmatch(patterns[i], directive, 0) == 0)
            return true;
    return false;
}

/* As in nginx, only the first character of a word begins a quotation. */
static size_t measure_word(const char *word)
{
    const char quote[] = {word[0], '\0'};
    const bool is_quoted = word[0] == '"' || word[0] == '\'';
    size_t length = is_quoted;

    while (!strchr(is_quoted ? quote : BLANKS ";{", word[length]))
        length += word[length] == '\\' && word[length + 1] != '\0' ? 2 : 1;
    return length + (is_quoted && word[length] != '\0');
}

bool admin_proxy_access_may_be_controlled(const char *rules)
{
    char buffer[DIRECTIVE_BYTES];
    struct strbuf directive = strbuf_from_buffer(buffer, sizeof(buffer));

    for (size_t length; *rules != '\0'; rules += length) {
        length = 1;
        if (*rules == '#') {
            length = strcspn(rules, "\n");
        } else if (strchr(";{}", *rules)) {
            if (directive.is_truncated || !is_neutral(buffer))
                return true;
            directive = strbuf_from_buffer(buffer, sizeof(buffer));
        } else if (!strchr(BLANKS, *rules)) {
            length = measure_word(rules);
            strbuf_add_item(&directive, " ", "%.*s", (int)length, rules);
        }
    }
    return buffer[0] != '\0';
}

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
    return proxy_gate_set_mandatory(admin_proxy_access_may_be_controlled(cluster_rules) ||
                                        have_local_rules(admin_proxy_access_may_be_controlled),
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
