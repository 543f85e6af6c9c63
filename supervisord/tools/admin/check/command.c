/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/check/command.h"

#include <errno.h>
#include <unistd.h>

#include <json.h>

#include "base/cleanup.h"
#include "base/strbuf.h"
#include "supervisord/policy/access/ledger.h"
#include "supervisord/tools/admin/check/check.h"

#define PASSWORD_BYTES 8192 /* An external token server may take a whole key as the password. */

struct alarms {
    char *text; /* reghad's reply, into which the items point. */
    size_t count;
    struct alarm {
        const char *level, *code, *message;
    } items[ACCESS_ALARM_COUNT];
    bool is_degraded;
};

static int read_password(const struct admin_call *call, char password[PASSWORD_BYTES],
                         struct err *err)
{
    if (isatty(STDIN_FILENO)) {
        char *typed = getpass("Password: ");

        if (!typed)
            return err_set_from_errno(err, "cannot read the password");
        snprintf(password, PASSWORD_BYTES, "%s", typed);
        explicit_bzero(typed, strlen(typed));
    } else if (!cli_line_has(call->line, "--password-stdin")) {
        return err_set(err, ADMIN_CALL_EUSAGE, "--user needs a terminal or --password-stdin");
    } else if (!fgets(password, PASSWORD_BYTES, stdin)) {
        return err_set(err, EINVAL, "standard input has no password");
    }
    password[strcspn(password, "\r\n")] = '\0';
    if (password[0] == '\0' || strlen(password) == PASSWORD_BYTES - 1)
        return err_set(err, EINVAL, "the password is empty or too long");
    return 0;
}

static void add_string(struct json_object *object, const char *name, const char *value)
{
    json_object_object_add(object, name, json_object_new_string(value));
}

static void add_json(struct json_object *json, const struct probe_check_result *result,
                     const struct probe_check_summary *summary)
{
    struct json_object *steps = json_object_new_array();

    add_string(json, "url", result->url);
    add_string(json, "pulls", probe_check_result_state_name(summary->pulls));
    add_string(json, "pushes", probe_check_result_state_name(summary->pushes));
    for (enum probe_check_step step = 0; steps && step < PROBE_CHECK_STEP_COUNT; step++) {
        struct json_object *row = json_object_new_object();

        if (!row)
            break;
        add_string(row, "step", probe_check_result_step_name(step));
        add_string(row, "result", probe_check_result_state_name(result->steps[step].state));
        add_string(row, "detail", result->steps[step].text);
        json_object_array_add(steps, row);
    }
    json_object_object_add(json, "steps", steps);
}

static void print_steps(const struct probe_check_result *result, FILE *out)
{
    fprintf(out, "%-12s%-14s%s\n", "STEP", "RESULT", "DETAIL");
    for (enum probe_check_step step = 0; step < PROBE_CHECK_STEP_COUNT; step++) {
        const char *text = result->steps[step].text;

        fprintf(out, "%-12s%-14s%s\n", probe_check_result_step_name(step),
                probe_check_result_state_name(result->steps[step].state),
                text[0] != '\0' ? text : "-");
    }
}

/* Each line has the level, the code and the message. */
static void parse_alarms(struct alarms *alarms)
{
    for (char *rest = alarms->text; rest && alarms->count < ACCESS_ALARM_COUNT;) {
        char *line = strsep(&rest, "\n");
        const char *level = strsep(&line, " "), *code = strsep(&line, " ");

        if (!line)
            continue;
        alarms->items[alarms->count++] = (struct alarm){level, code, line};
        alarms->is_degraded |= strcmp(level, "degraded") == 0;
    }
}

static void free_alarms(struct alarms *alarms)
{
    free(alarms->text);
}

static void add_json_alarms(struct json_object *json, const struct alarms *alarms)
{
    struct json_object *rows = json_object_new_array();

    for (size_t i = 0; rows && i < alarms->count; i++) {
        struct json_object *row = json_object_new_object();

        if (!row)
            break;
        add_string(row, "level", alarms->items[i].level);
        add_string(row, "code", alarms->items[i].code);
        add_string(row, "what", alarms->items[i].message);
        json_object_array_add(rows, row);
    }
    json_object_object_add(json, "clients", rows);
}

static void print_alarms(const struct alarms *alarms, FILE *out)
{
    for (size_t i = 0; i < alarms->count; i++)
        fprintf(out, "%s: %s [%s]\n", alarms->items[i].level, alarms->items[i].message,
                alarms->items[i].code);
}

static int report(const struct admin_call *call, const struct probe_check_result *result,
                  struct alarms *alarms, struct err *err)
{
    const struct probe_check_summary summary = probe_check_result_summarize(result);

    parse_alarms(alarms);
    if (call->json) {
        add_json(call->json, result, &summary);
        add_json_alarms(call->json, alarms);
    } else {
        print_steps(result, call->out);
        print_alarms(alarms, call->out);
    }
    if (summary.pulls == PROBE_CHECK_FAILS || summary.pushes == PROBE_CHECK_FAILS)
        return err_set(err, EIO, "%s", summary.text);
    if (alarms->is_degraded)
        return err_set(err, EIO, "No step of the check fails at %s, but most clients get errors",
                       result->url);
    if (call->json)
        return 0;
    if (alarms->count > 0)
        fprintf(call->out, "No step of the check fails at %s, but some clients get errors\n",
                result->url);
    else
        fprintf(call->out, "%s\n", summary.text);
    if (!cli_line_has(call->line, "--registry"))
        admin_check_advise_on_missing_image(result, call->out);
    return 0;
}

int admin_check_command_run(struct admin_call *call, struct err *err)
{
    char password[PASSWORD_BYTES] = "";
    CLEANUP(free_alarms) struct alarms alarms = {.text = NULL};
    struct admin_check_request request = {.registry = cli_line_get(call->line, "--registry"),
                                          .image = call->line->arguments[0],
                                          .user = cli_line_get(call->line, "--user"),
                                          .skips_upload = call->is_dry_run,
                                          .ret_client_errors = &alarms.text};
    struct probe_check_result result;
    int r = request.user ? read_password(call, password, err) : 0;

    request.password = password + string_bom_bytes(password);
    if (r == 0)
        r = admin_check_run(&request, &result, err);
    explicit_bzero(password, sizeof(password));
    return r != 0 ? r : report(call, &result, &alarms, err);
}
