/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/tls/certificate_command.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <json.h>
#include <sodium.h>

#include "base/cleanup.h"
#include "base/net/certificate.h"
#include "base/wall_clock.h"
#include "supervisord/settings/renewal_report.h"
#include "supervisord/tools/admin/certbot/request.h"
#include "supervisord/tools/admin/tls/certificate.h"
#include "supervisord/tools/admin/tls/client.h"

#define ISSUER_BYTES   256
#define NO_TLS_MESSAGE "the registry serves plain HTTP; `reghactl setup --tls` turns TLS on"

/* Prints one line, or with -j adds the member `key`. */
static void show_value(const struct admin_call *call, const char *key, const char *label,
                       const char *value)
{
    if (call->json)
        json_object_object_add(call->json, key, json_object_new_string(value));
    else
        fprintf(call->out, "%-20s %s\n", label, value);
}

static void show_expiry(const struct admin_call *call, const char *key, const char *label,
                        const X509 *certificate)
{
    char text[CERTIFICATE_TIME_BYTES];

    show_value(call, key, label,
               certificate_format_time(admin_pem_get_time(X509_get0_notAfter(certificate)), text));
}

static void show_fingerprint(const struct admin_call *call, const char *key, const char *label,
                             const X509 *certificate)
{
    unsigned char digest[EVP_MAX_MD_SIZE];
    char text[2 * sizeof(digest) + 1];
    unsigned length;

    if (X509_digest(certificate, EVP_sha256(), digest, &length))
        show_value(call, key, label, sodium_bin2hex(text, sizeof(text), digest, length));
}

static void show_names(const struct admin_call *call, const X509 *certificate)
{
    struct json_object *array = call->json ? json_object_new_array() : NULL;
    struct admin_ca_names names = {.count = 0};

    admin_ca_add_certificate_names(&names, certificate, true);
    for (size_t i = 0; i < names.count; i++) {
        if (array)
            json_object_array_add(array, json_object_new_string(names.names[i]));
        else
            fprintf(call->out, "%-20s %s\n", i == 0 ? "Names" : "", names.names[i]);
    }
    if (array)
        json_object_object_add(call->json, "names", array);
}

static void show_own_ca(const struct admin_call *call, const struct admin_certificate_files *files,
                        const X509 *server)
{
    CLEANUP(admin_pem_free_objects)
    struct admin_pem_objects ca = admin_pem_decode_leniently(files->ca.certificate, NULL);
    char text[CERTIFICATE_TIME_BYTES];

    show_value(call, "renews", "Automatic renewal",
               certificate_format_time(admin_ca_get_renewal_time(server), text));
    show_expiry(call, "ca_expires", "CA expires", ca.certificates[0]);
    if (ca.certificate_count > 1)
        show_expiry(call, "previous_ca_expires", "Previous CA expires", ca.certificates[1]);
    show_fingerprint(call, "ca_sha256", "CA SHA-256", ca.certificates[0]);
    admin_pem_free_objects(&ca);
    ca = admin_pem_decode_leniently(files->next_ca, NULL);
    if (ca.certificate_count > 0)
        show_fingerprint(call, "next_ca_sha256", "Next CA SHA-256", ca.certificates[0]);
}

static void show_certbot(const struct admin_target *target)
{
    const time_t due_at = admin_certbot_request_get_due_time(target);
    char text[CERTIFICATE_TIME_BYTES];

    if (due_at != 0)
        show_value(target->change->call, "certbot_renews", "Renewal by certbot",
                   certificate_format_time(due_at, text));
}

static int show(struct admin_target *target, const void *unused, struct err *err)
{
    CLEANUP(admin_certificate_free)
    struct admin_certificate_files files = {.is_from_own_ca = false};
    CLEANUP(admin_pem_free_objects) struct admin_pem_objects server = {.key = NULL};
    const struct admin_call *call = target->change->call;
    char issuer[ISSUER_BYTES] = "";

    (void)unused;
    if (admin_certificate_load(target, &files, err) < 0)
        return -ENOMEM;
    if (call->json) {
        json_object_object_add(call->json, "tls", json_object_new_boolean(target->info.uses_tls));
        json_object_object_add(call->json, "own_ca", json_object_new_boolean(files.is_from_own_ca));
    }
    if (!target->info.uses_tls || target->info.uses_letsencrypt) {
        fprintf(call->out, "No certificate: %s.\n",
                target->info.uses_tls ? "the registry obtains its certificate from Let's Encrypt"
                                      : NO_TLS_MESSAGE);
        return 0;
    }
    server = admin_pem_decode_leniently(files.server.certificate, NULL);
    if (server.certificate_count == 0)
        return err_set(err, EINVAL,
                       "%s is damaged, missing, or not part of the cluster's "
                       "configuration",
                       target->info.certificate_path);
    const X509 *certificate = server.certificates[0];
    show_value(call, "path", "File", target->info.certificate_path);
    show_names(call, certificate);
    X509_NAME_oneline(X509_get_issuer_name(certificate), issuer, sizeof(issuer));
    show_value(call, "issuer", "Issuer", issuer + (issuer[0] == '/'));
    show_fingerprint(call, "sha256", "SHA-256", certificate);
    show_expiry(call, "expires", "Expires", certificate);
    if (files.is_from_own_ca)
        show_own_ca(call, &files, certificate);
    show_certbot(target);
    return 0;
}

static int add_ca_to_json(const struct admin_target *target,
                          const struct admin_certificate_files *files, struct err *err)
{
    struct json_object *json = target->change->call->json;
    char *text = NULL;
    size_t length = 0;
    FILE *out = open_memstream(&text, &length);

    if (!out)
        return err_set(err, ENOMEM, "out of memory");
    admin_client_print_ca(files->ca.certificate, files->next_ca, out);
    fputc('\0', out); /* Separates the two strings. */
    int r = admin_certificate_print_instructions(target, NULL, out, err);
    if (fclose(out) != 0)
        r = err_set(err, ENOMEM, "out of memory");
    if (r == 0) {
        json_object_object_add(json, "certificate", json_object_new_string(text));
        json_object_object_add(json, "instructions",
                               json_object_new_string(text + strlen(text) + 1));
    }
    free(text);
    return r;
}

/* A terminal gets the commands for clients, which include the certificate; a file gets only PEM. */
static int print_ca(struct admin_target *target, const void *unused, struct err *err)
{
    const struct admin_call *call = target->change->call;
    CLEANUP(admin_certificate_free)
    struct admin_certificate_files files = {.is_from_own_ca = false};

    (void)unused;
    if (admin_certificate_load(target, &files, err) < 0)
        return -ENOMEM;
    if (!target->info.uses_tls)
        return err_set(err, EPERM, NO_TLS_MESSAGE);
    if (!files.is_from_own_ca)
        return err_set(err, EPERM,
                       "regha's CA did not issue the registry's certificate; "
                       "`reghactl certificate show` names the issuer");
    if (call->json)
        return add_ca_to_json(target, &files, err);
    if (isatty(STDOUT_FILENO))
        return admin_certificate_print_instructions(target, NULL, call->out, err);
    admin_client_print_ca(files.ca.certificate, files.next_ca, call->out);
    return 0;
}

struct set_arguments {
    struct admin_certificate_options options;
    const char *public_name;
};

/* Returns the CA at the end of the chain, or "" without a readable certificate. */
static const char *format_root(const struct admin_target *target, char text[ISSUER_BYTES])
{
    const struct admin_file *file = admin_change_get(target->change, target->info.certificate_path);
    CLEANUP(admin_pem_free_objects)
    struct admin_pem_objects chain = admin_pem_decode_leniently(file ? file->data : NULL, NULL);

    text[0] = '\0';
    if (chain.certificate_count > 0)
        X509_NAME_oneline(X509_get_issuer_name(chain.certificates[chain.certificate_count - 1]),
                          text, ISSUER_BYTES);
    return text + (text[0] == '/');
}

static int set_and_commit(struct admin_target *target, const void *argument, struct err *err)
{
    const struct set_arguments *arguments = argument;
    const struct admin_certificate_options *options = &arguments->options;
    char old_text[ISSUER_BYTES], new_text[ISSUER_BYTES];
    const char *old_root = target->info.uses_tls ? format_root(target, old_text) : "";

    target->change->public_name = arguments->public_name;
    target->change->client_trial_mode = ADMIN_CHECK_TRIAL_WARN;
    if (options->renews_early && !target->info.uses_tls)
        return err_set(err, EPERM, NO_TLS_MESSAGE);
    int r = admin_certificate_set(target, options, err);
    if (r >= 0)
        r = admin_change_commit(target->change, err);
    if (r < 0)
        return r;
    /* The client check cannot know which CAs the clients trust. */
    const char *new_root = format_root(target, new_text);
    if (old_root[0] != '\0' && strcmp(old_root, new_root) != 0)
        fprintf(target->change->call->out,
                "Warning: clients must trust another CA from now on: %s\n", new_root);
    return show(target, NULL, err);
}

static int report_failure_if_due(struct admin_target *target, const void *cause, struct err *err)
{
    CLEANUP(admin_certificate_free)
    struct admin_certificate_files files = {.is_from_own_ca = false};
    const struct renewal_report report = {.wall_ns = wall_clock_ns(),
                                          .expiry_s = admin_certificate_get_expiry(target),
                                          .cause = *(const struct err *)cause};
    const int r = admin_certificate_load(target, &files, err);

    if (r < 0 || !files.is_from_own_ca)
        return r;
    CLEANUP(admin_pem_free_objects)
    struct admin_pem_objects server = admin_pem_decode_leniently(files.server.certificate, NULL);
    if (admin_ca_get_renewal_time(server.certificates[0]) > time(NULL))
        return 0;
    return renewal_report_save(target->registry->params.name, &report);
}

/* This needs a new change, because the failed one may have replaced the certificates. */
static void report_failure_of_own_ca(struct admin_call *call, const struct err *cause)
{
    struct admin_change *change;
    struct err ignored_err;

    if (call->is_dry_run || admin_change_begin(call, &change, &ignored_err) < 0)
        return;
    (void)admin_target_for_each(change, report_failure_if_due, cause, &ignored_err);
    admin_change_free(change);
}

/* Prints nothing unless it renews, because a timer runs it on every node. */
static int renew_due(struct admin_call *call, bool only_if_active, struct err *err)
{
    struct admin_change *change;
    int r = admin_change_begin(call, &change, err);

    if (r < 0)
        return r;
    change->needs_current_files = true;
    r = admin_certificate_renew_due(change, only_if_active, err);
    if (r > 0)
        r = admin_change_commit(change, err);
    admin_change_free(change);
    if (r < 0)
        report_failure_of_own_ca(call, err);
    return r < 0 ? r : admin_certbot_request_if_due(call, err);
}

static int renew_now(struct admin_call *call, const char *registry, struct err *err)
{
    const struct set_arguments own_ca = {.options.renews_early = true};
    const int r = admin_certbot_request_now(call, registry, false, err);

    if (r == 0)
        return admin_target_run(call, registry, set_and_commit, &own_ca, err);
    return r < 0 ? r : admin_target_run(call, registry, show, NULL, err);
}

static int rehearse_with_own_ca(struct admin_target *target, const void *unused, struct err *err)
{
    const struct admin_certificate_options options = {.renews_early = true};

    (void)unused;
    if (!target->info.uses_tls)
        return err_set(err, EPERM, NO_TLS_MESSAGE);
    const int r = admin_certificate_set(target, &options, err);
    return r < 0 ? r : admin_change_commit(target->change, err);
}

static int rehearse(struct admin_call *call, const char *registry, struct err *err)
{
    struct admin_call dry_run = *call;
    int r = admin_certbot_request_now(call, registry, true, err);

    dry_run.is_dry_run = dry_run.is_brief = true;
    if (r == 0)
        r = admin_target_run(&dry_run, registry, rehearse_with_own_ca, NULL, err);
    if (r < 0)
        return r;
    if (!call->is_dry_run)
        fputs("The rehearsal has succeeded on this node. The certificate is unchanged.\n",
              call->out);
    return 0;
}

static int replace_ca(struct admin_call *call, bool finishes,
                      const struct admin_ca_names *permitted, struct err *err)
{
    struct admin_change *change;
    int r = admin_change_begin(call, &change, err);

    if (r < 0)
        return r;
    change->needs_current_files = true;
    r = finishes ? admin_certificate_drop_previous_ca(change, err)
                 : admin_certificate_add_next_ca(change, permitted, err);
    const bool ends_renewal = r > 0;
    if (finishes && r == 0)
        r = admin_certificate_use_next_ca(change, err);
    if (r >= 0)
        r = admin_change_commit(change, err);
    admin_change_free(change);
    if (r == 0 && !call->is_dry_run && !ends_renewal)
        fprintf(call->out, "Now install the output of `reghactl certificate ca` on all clients%s\n",
                finishes ? " again,\nso that they stop trusting the old CA."
                         : ".\nThen run `reghactl certificate replace-ca --finish`.");
    return r;
}

int admin_certificate_command_replace_ca(struct admin_call *call, struct err *err)
{
    struct admin_ca_names permitted = {.count = 0};
    const char *name;

    for (size_t cursor = 0; (name = cli_line_get_next(call->line, "--permit", &cursor));)
        if (admin_ca_add_name(&permitted, name, err) < 0)
            return -EINVAL;
    return replace_ca(call, cli_line_has(call->line, "--finish"), &permitted, err);
}

int admin_certificate_command_renew(struct admin_call *call, struct err *err)
{
    if (cli_line_has(call->line, "--if-due"))
        return renew_due(call, cli_line_has(call->line, "--if-active"), err);
    if (cli_line_has(call->line, "--rehearse"))
        return rehearse(call, cli_line_get(call->line, "--registry"), err);
    return renew_now(call, cli_line_get(call->line, "--registry"), err);
}

int admin_certificate_command_show(struct admin_call *call, struct err *err)
{
    return admin_target_run_selected(call, show, NULL, err);
}

int admin_certificate_command_ca(struct admin_call *call, struct err *err)
{
    return admin_target_run_selected(call, print_ca, NULL, err);
}

int admin_certificate_command_install(struct admin_call *call, struct err *err)
{
    const bool uses_own_ca = cli_line_has(call->line, "--own-ca");
    const struct set_arguments arguments = {
        .options.replaces_user_certificate = uses_own_ca,
        .options.certificate_path = call->line->arguments[0],
        .options.key_path = call->line->arguments[1],
        .public_name = cli_line_get(call->line, "--public-name"),
    };

    if (call->line->argument_count != (uses_own_ca ? 0 : 2))
        return err_set(err, ADMIN_CALL_EUSAGE, "give either CERT and KEY, or --own-ca");
    return admin_target_run_selected(call, set_and_commit, &arguments, err);
}
