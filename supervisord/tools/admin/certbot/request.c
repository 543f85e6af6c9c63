/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/certbot/request.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <regex.h>
#include <string.h>
#include <sys/file.h>

#include "base/cleanup.h"
#include "base/fnv.h"
#include "base/macro.h"
#include "base/os/file_save.h"
#include "base/os/privileges.h"
#include "base/os/process.h"
#include "base/wall_clock.h"
#include "supervisord/settings/renewal_report.h"
#include "supervisord/tools/admin/certbot/certbot.h"
#include "supervisord/tools/admin/certbot/failure.h"
#include "supervisord/tools/admin/tls/certificate.h"

#define CERTBOT_USER "regha-certbot"
#define CERTBOT_UNIT "regha-certbot.service"
#define CONFIG_PATH  ADMIN_CERTBOT_RUN_DIR "/cli.ini"
#define RESULT_PATH  ADMIN_CERTBOT_RUN_DIR "/result.pem"
#define ACCOUNT_PATH ADMIN_CERTBOT_RUN_DIR "/account"
#define KEY_PATH     ADMIN_CERTBOT_RUN_DIR "/key.pem"
#define LOCK_PATH    ADMIN_CERTBOT_RUN_DIR "/lock"

#define RESULT_BYTES_MAX 65536
/* Earlier than certificate_get_warning_s(), so that health warns only if renewals fail. */
#define RENEWAL_MARGIN_S (30 * 24 * 3600)

/* Lines of certbot's configuration. */
#define REUSE_KEY_PATTERN  "^ *reuse-key *(= *(true|yes|on|1) *)?$"
#define DNS_PLUGIN_PATTERN "^ *authenticator *= *dns-"
#define REHEARSAL_LINE     "\ndry-run = true\n"

struct request {
    char registry[SETTINGS_NAME_BYTES]; /* "" if there is nothing to do. */
    bool is_automatic, is_rehearsal;
    char *config, *credentials, *account, *reused_key; /* Allocated, or NULL. */
    int64_t expiry_s;                                  /* Of the current certificate. */
    char pair_path[PATH_MAX]; /* Root's copy of the result, until it is installed. */
};

static void free_request(struct request *request)
{
    free(request->config);
    free(request->credentials);
    free(request->account);
    free(request->reused_key);
}

/* Returns 0 if `pem` has no certificate. */
static time_t get_due_time(const char *pem)
{
    CLEANUP(admin_pem_free_objects)
    struct admin_pem_objects objects = admin_pem_decode_leniently(pem, NULL);

    if (objects.certificate_count == 0)
        return 0;
    const time_t start = admin_pem_get_time(X509_get0_notBefore(objects.certificates[0]));
    const time_t end = admin_pem_get_time(X509_get0_notAfter(objects.certificates[0]));
    return end - MIN((end - start) / 2, RENEWAL_MARGIN_S);
}

time_t admin_certbot_request_get_due_time(const struct admin_target *target)
{
    CLEANUP(admin_certificate_free)
    struct admin_certificate_files files = {.is_from_own_ca = false};
    struct err ignored_err;

    if (!admin_certbot_get_config(target) ||
        admin_certificate_load(target, &files, &ignored_err) < 0 || files.is_from_own_ca)
        return 0;
    return get_due_time(files.server.certificate);
}

static bool has_line(const struct admin_file *config, const char *pattern)
{
    regex_t regex;

    if (regcomp(&regex, pattern, REG_EXTENDED | REG_ICASE | REG_NEWLINE | REG_NOSUB) != 0)
        return false;
    const bool matches = regexec(&regex, config->data, 0, NULL, 0) == 0;
    regfree(&regex);
    return matches;
}

static int prepare(const struct admin_target *target, struct request *request, struct err *err)
{
    const struct admin_file *config = admin_certbot_get_config(target);
    const struct admin_file *credentials = admin_certbot_get_credentials(target);
    const struct admin_file *account = admin_certbot_get_account(target);
    const char *name = target->registry->params.name;

    snprintf(request->registry, sizeof(request->registry), "%s", name);
    /* A result that was refused must not be tried again once the settings have changed. */
    snprintf(request->pair_path, PATH_MAX, ADMIN_CERTBOT_RUN_DIR "/pending-%s-%08x.pem", name,
             fnv32_add(FNV32_INIT, config->data, config->length));
    request->expiry_s = admin_certificate_get_expiry(target);
    if (asprintf(&request->config, "%s%s", config->data,
                 request->is_rehearsal ? REHEARSAL_LINE : "") < 0)
        request->config = NULL;
    request->credentials = credentials ? strdup(credentials->data) : NULL;
    request->account = account ? strdup(account->data) : NULL;
    if (!request->config || (credentials && !request->credentials) ||
        (account && !request->account))
        return err_set(err, ENOMEM, "out of memory");
    /* A manual renewal is the way to replace a leaked key. */
    const bool needs_new_key = !request->is_automatic && !request->is_rehearsal;
    if (needs_new_key || !has_line(config, REUSE_KEY_PATTERN))
        return 0;
    return admin_target_copy_file(target, target->info.key_path, &request->reused_key, err);
}

/* The file belongs to root and to `group`. */
static int write_file(const char *path, const char *text, mode_t mode, gid_t group, struct err *err)
{
    const struct file_replace_params params = {.path = path,
                                               .mode = mode,
                                               .flags = FILE_REPLACE_SET_OWNER |
                                                        FILE_REPLACE_IGNORE_UMASK,
                                               .group = group};

    return file_save_bytes(&params, text, strlen(text), err);
}

static void remove_exchanged_files(void)
{
    (void)unlink(CONFIG_PATH);
    (void)unlink(ADMIN_CERTBOT_RUN_CREDENTIALS_PATH);
    (void)unlink(ACCOUNT_PATH);
    (void)unlink(KEY_PATH);
    (void)unlink(RESULT_PATH);
}

static int run_certbot(const struct request *request, struct file *ret_result, struct err *err)
{
    /* A restart also ends a certbot that an interrupted command has left behind. */
    const char *const restart[] = {"systemctl", "--quiet", "restart", CERTBOT_UNIT, NULL};
    uid_t user;
    gid_t group;

    if (access("/run/systemd/system", F_OK) < 0)
        return err_set(err, EPERM, "regha runs certbot only on a node with systemd");
    remove_exchanged_files();
    int r = privileges_lookup_user(CERTBOT_USER, &user, &group, err);
    if (r == 0)
        r = write_file(CONFIG_PATH, request->config, 0640, group, err);
    if (r == 0 && request->credentials)
        r = write_file(ADMIN_CERTBOT_RUN_CREDENTIALS_PATH, request->credentials, 0640, group, err);
    if (r == 0 && request->account)
        r = write_file(ACCOUNT_PATH, request->account, 0640, group, err);
    if (r == 0 && request->reused_key)
        r = write_file(KEY_PATH, request->reused_key, 0640, group, err);
    if (r == 0)
        r = write_file(RESULT_PATH, "", 0620, group, err);
    if (r < 0)
        return r;
    const bool has_failed = process_run(restart, STDERR_FILENO, STDERR_FILENO) != 0;
    if (file_read(RESULT_PATH, RESULT_BYTES_MAX, ret_result, err) < 0)
        return err_set(err, EIO, RESULT_PATH " %s", err->text);
    return has_failed ? admin_failure_describe(ret_result->bytes, request->credentials, err) : 0;
}

static int obtain_pair(const struct request *request, struct err *err)
{
    CLEANUP(file_free) struct file result = {.bytes = NULL};
    const int r = run_certbot(request, &result, err);

    remove_exchanged_files();
    if (r < 0 || request->is_rehearsal)
        return r;
    return write_file(request->pair_path, result.bytes, 0600, 0, err);
}

static bool has_pending_pair(const struct request *request)
{
    CLEANUP(file_free) struct file pair = {.bytes = NULL};
    struct err ignored_err;

    return file_read(request->pair_path, RESULT_BYTES_MAX, &pair, &ignored_err) == 0 &&
           get_due_time(pair.bytes) > time(NULL);
}

/* The results for former settings are never installed, and they hold private keys. */
static void remove_outdated_pairs(const struct request *request)
{
    glob_t pairs = {.gl_pathc = 0};
    char pattern[PATH_MAX];

    snprintf(pattern, sizeof(pattern), ADMIN_CERTBOT_RUN_DIR "/pending-%s-????????.pem",
             request->registry);
    (void)glob(pattern, 0, NULL, &pairs);
    for (size_t i = 0; i < pairs.gl_pathc; i++)
        if (strcmp(pairs.gl_pathv[i], request->pair_path) != 0)
            (void)unlink(pairs.gl_pathv[i]);
    globfree(&pairs);
}

static int install(struct admin_target *target, const void *path, struct err *err)
{
    const struct admin_certificate_options options = {.certificate_path = path, .key_path = path};
    const int r = admin_certificate_set(target, &options, err);

    return r < 0 ? r : admin_change_commit(target->change, err);
}

static int lock_run_dir(struct err *err)
{
    const int r = file_make_parent_dirs(LOCK_PATH);

    if (r < 0)
        return err_set(err, -r, "cannot create " ADMIN_CERTBOT_RUN_DIR ": %s", strerror(-r));
    CLEANUP(cleanup_close) int fd = open(LOCK_PATH, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) == 0)
        return cleanup_take_fd(&fd);
    return errno == EWOULDBLOCK ? err_set(err, EPERM, "another renewal is running on this node")
                                : err_set_from_errno(err, "cannot lock " LOCK_PATH);
}

static void report_failure(const struct request *request, bool needs_other_node,
                           const struct err *cause)
{
    const struct renewal_report report = {wall_clock_ns(), request->expiry_s, needs_other_node,
                                          *cause};

    if (request->is_automatic)
        (void)renewal_report_save(request->registry, &report); /* Else health reports the expiry. */
}

/*
 * A CA issues only a few certificates per week. So if one was not installed, a repetition takes that
 * one, and no other node stands in.
 */
static int execute(struct admin_call *call, const struct request *request, struct err *err)
{
    if (call->is_dry_run) {
        fprintf(call->out, "certbot would request a certificate for registry %s.\n",
                request->registry);
        call->is_changed = true;
        return 0;
    }
    CLEANUP(cleanup_close) const int lock_fd = lock_run_dir(err);
    if (lock_fd < 0)
        return lock_fd;
    remove_outdated_pairs(request);
    int r = request->is_automatic && has_pending_pair(request) ? 0 : obtain_pair(request, err);
    if (request->is_rehearsal)
        return r;
    const bool has_pair = r == 0;
    if (has_pair)
        r = admin_target_run(call, request->registry, install, request->pair_path, err);
    if (r < 0) {
        report_failure(request, !has_pair, err);
        return r;
    }
    (void)unlink(request->pair_path);
    renewal_report_remove(request->registry);
    return 0;
}

/* Handlers get a constant argument, so this one points to their result. */
struct selection {
    struct request *request;
};

static int select_if_on(struct admin_target *target, const void *argument, struct err *err)
{
    const struct selection *selection = argument;
    const struct admin_file *config = admin_certbot_get_config(target);

    if (!config)
        return 0;
    const bool works_on_any_node =
        selection->request->is_rehearsal && has_line(config, DNS_PLUGIN_PATTERN);
    if (!works_on_any_node && !admin_certificate_is_active(target))
        return err_set(err, EPERM,
                       "certbot renews this certificate, so run the command on the Active node, "
                       "or first run reghactl switchover to %s",
                       settings_get_local_node_name(target->settings));
    return prepare(target, selection->request, err);
}

int admin_certbot_request_now(struct admin_call *call, const char *registry, bool is_rehearsal,
                              struct err *err)
{
    CLEANUP(free_request) struct request request = {.is_rehearsal = is_rehearsal};
    int r = admin_target_run(call, registry, select_if_on, &(struct selection){&request}, err);

    if (r < 0 || request.registry[0] == '\0')
        return r;
    r = execute(call, &request, err);
    return r < 0 ? r : 1;
}

/* Without a majority, another node may have renewed the certificate, and nothing could be installed. */
static int prepare_if_confirmed(const struct admin_target *target, struct request *request,
                                struct err *err)
{
    int r = prepare(target, request, err);

    if (r == 0)
        r = admin_change_check_confirmed(target->change, err);
    if (r < 0 && !target->change->call->is_dry_run)
        report_failure(request, false, err);
    return r;
}

/* Prepares a request if the registry `index` is due. Returns 0 if there is no such registry, else 1. */
static int select_if_due(struct admin_call *call, size_t index, struct request *request,
                         struct err *err)
{
    struct admin_target target = {.change = NULL};
    int r = admin_change_begin(call, &target.change, err);

    if (r < 0)
        return r;
    const struct settings *settings = target.change->settings;
    const bool exists = settings && index < settings->registry_count;
    if (exists)
        r = admin_target_open(target.change, settings->registries[index].params.name, &target, err);
    const time_t due_at = exists && r == 0 ? admin_certbot_request_get_due_time(&target) : 0;
    if (due_at != 0 && due_at <= time(NULL) && admin_certificate_is_active(&target))
        r = prepare_if_confirmed(&target, request, err);
    admin_target_close(&target);
    admin_change_free(target.change);
    return r < 0 ? r : exists;
}

int admin_certbot_request_if_due(struct admin_call *call, struct err *err)
{
    int result = 0;

    /* One registry's failure must not keep the others from being renewed. */
    for (size_t i = 0;; i++) {
        CLEANUP(free_request) struct request request = {.is_automatic = true};
        int r = select_if_due(call, i, &request, err);

        if (r <= 0)
            return r < 0 ? r : result;
        r = request.registry[0] != '\0' ? execute(call, &request, err) : 0;
        result = r < 0 ? r : result;
    }
}
