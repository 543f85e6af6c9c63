/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/check/command.h"

#include <errno.h>
#include <unistd.h>

#include <json.h>

#include "base/strbuf.h"
#include "supervisord/tools/admin/check/check.h"

#define PASSWORD_BYTES 8192 /* An external token server may take a whole key as the password. */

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

static int report(const struct admin_call *call, const struct probe_check_result *result,
                  struct err *err)
{
    const struct probe_check_summary summary = probe_check_result_summarize(result);

    if (call->json)
        add_json(call->json, result, &summary);
    else
        print_steps(result, call->out);
    if (summary.pulls == PROBE_CHECK_FAILS || summary.pushes == PROBE_CHECK_FAILS)
        return err_set(err, EIO, "%s", summary.text);
    if (call->json)
        return 0;
    fprintf(call->out, "%s\n", summary.text);
    if (!cli_line_has(call->line, "--registry"))
        admin_check_advise_on_missing_image(result, call->out);
    return 0;
}

int admin_check_command_run(struct admin_call *call, struct err *err)
{
    char password[PASSWORD_BYTES] = "";
    struct admin_check_request request = {.registry = cli_line_get(call->line, "--registry"),
                                          .image = call->line->arguments[0],
                                          .user = cli_line_get(call->line, "--user"),
                                          .skips_upload = call->is_dry_run};
    struct probe_check_result result;
    int r = request.user ? read_password(call, password, err) : 0;

    request.password = password + string_bom_bytes(password);
    if (r == 0)
        r = admin_check_run(&request, &result, err);
    explicit_bzero(password, sizeof(password));
    return r != 0 ? r : report(call, &result, err);
}
