/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/proxy/update.h"

#include <errno.h>
#include <time.h>

#include "base/cleanup.h"
#include "base/monotime.h"
#include "supervisord/settings/proxy_gate.h"
#include "supervisord/settings/proxy_report.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/admin/proxy/nginx.h"
#include "supervisord/tools/admin/proxy/tree.h"
#include "supervisord/tools/admin/proxy/web.h"

/* Lists the files that have changed since the last successful reload. */
#define CHANGED_PATH    ADMIN_PROXY_DIR "/changed"
#define LOAD_TIMEOUT_NS (5 * NS_PER_S)

/* Returns all zero for a missing file. */
static struct stat get_status(const char *path)
{
    struct stat status;

    return stat(path, &status) == 0 ? status : (struct stat){.st_size = 0};
}

static int install_files(struct admin_proxy_config *config, struct err *err)
{
    const struct admin_call call = {.out = fopen(CHANGED_PATH, "ae")};

    if (!call.out)
        return err_set_from_errno(err, "cannot open " CHANGED_PATH);
    const int r = admin_proxy_install_files(&call, config, err);
    return fclose(call.out) != 0 ? err_set_from_errno(err, "cannot write " CHANGED_PATH) : r;
}

/* A reload only sends a signal, and nginx can still fail, such as when it opens a port. */
static int wait_until_loaded(uint32_t hash, struct err *err)
{
    const struct monotime deadline = monotime_add(monotime_now(), LOAD_TIMEOUT_NS);

    while (admin_proxy_query_rules() != hash) {
        if (monotime_is_deadline_reached(deadline, monotime_now()))
            return err_set(err, EIO,
                           "nginx has not loaded the rules, or they block " NODE_PROXY_HEALTH_URL);
        admin_daemon_pause();
    }
    return 0;
}

static int reload_if_needed(const struct admin_proxy_config *config, uint32_t hash, struct err *err)
{
    const bool has_rules = config->rules[0] != '\0';

    if (get_status(CHANGED_PATH).st_size == 0 && (!has_rules || admin_proxy_query_rules() == hash))
        return 0;
    int r = admin_nginx_reload(err);
    if (r == 0)
        r = wait_until_loaded(hash, err);
    if (r == 0)
        (void)unlink(CHANGED_PATH);
    return r;
}

/* After a failed write, nginx keeps running with rules that the report must still name. */
static int update_nginx(const struct admin_proxy_config *config, int write_result,
                        struct proxy_report *report)
{
    const uint32_t hash = proxy_report_hash(config->rules);
    struct proxy_report_hashes *hashes = &report->hashes;

    const int r =
        write_result < 0 ? write_result : reload_if_needed(config, hash, &report->nginx_err);
    if (r == 0)
        (void)admin_nginx_check_last_reload(&report->nginx_err);
    hashes->loaded_rules = r == 0 ? hash : admin_proxy_query_rules();
    hashes->rejected_rules = config->rules[0] != '\0' && hashes->loaded_rules != hash ? hash : 0;
    hashes->local_rules = admin_tree_hash(NODE_PROXY_LOCAL_RULES_DIR, "*.conf");
    return r;
}

/* nginx then starts with the cluster's rules or not at all, and systemd keeps trying. */
static void stop_serving_outdated_rules(const struct proxy_report_hashes *hashes)
{
    const int64_t age_s = time(NULL) - get_status(ADMIN_PROXY_INSTALLED_RULES).st_mtime;

    if (hashes->rejected_rules != 0 && hashes->loaded_rules != 0 &&
        llabs(age_s) > PROXY_GATE_GRACE_S)
        admin_nginx_restart();
}

static int update_web(const struct admin_proxy_config *config, struct proxy_report *report)
{
    char digest[DIGEST_TEXT_BYTES];
    const int r = admin_web_update(config, digest, &report->web_err);

    if (r == 0)
        report->web_err.text[0] = '\0';
    report->hashes.web = r == 0 ? proxy_report_hash(digest) : 0;
    report->hashes.local_web =
        digest[0] == '\0' ? admin_tree_hash(NODE_PROXY_LOCAL_WEB_DIR, NULL) : 0;
    return r;
}

static int update(struct err *err)
{
    CLEANUP(admin_proxy_free_config) struct admin_proxy_config config = {.state = NULL};
    struct proxy_report report = proxy_report_load();
    const int r = install_files(&config, err);

    report.nginx_err = r < 0 ? *err : (struct err){.text = ""};
    if (!config.is_loaded) {
        struct err ignored_err;

        report.hashes.loaded_rules = 0;
        (void)proxy_report_save(&report, &ignored_err);
        return r;
    }
    const int nginx_result = update_nginx(&config, r, &report);
    (void)proxy_report_save(&report, err); /* The download must not delay this result. */
    stop_serving_outdated_rules(&report.hashes);
    const int web_result = update_web(&config, &report);
    const int save_result = proxy_report_save(&report, err);
    if (nginx_result < 0)
        return err_set(err, EIO, "%s", report.nginx_err.text);
    if (web_result < 0)
        return err_set(err, EIO, "cannot install the web interface: %s", report.web_err.text);
    return save_result;
}

int admin_proxy_update_run(struct admin_call *call, struct err *err)
{
    int r;

    if (call->is_dry_run)
        return err_set(err, ADMIN_CALL_EUSAGE, "this command has no --dry-run");
    (void)proxy_gate_take_update_request();
    /* After a failure, systemd would delay the next request until it restarts this service. */
    do
        r = update(err);
    while (proxy_gate_take_update_request());
    return r;
}
