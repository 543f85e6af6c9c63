/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "probes/check/message.h"

#include "base/strbuf.h"

const char *probe_check_result_step_name(enum probe_check_step step)
{
    static const char *const names[PROBE_CHECK_STEP_COUNT] = {
        [PROBE_CHECK_NAME] = "name",   [PROBE_CHECK_CONNECTION] = "connection",
        [PROBE_CHECK_TLS] = "tls",     [PROBE_CHECK_CHALLENGE] = "challenge",
        [PROBE_CHECK_LOGIN] = "login", [PROBE_CHECK_MANIFEST] = "manifest",
        [PROBE_CHECK_BLOB] = "blob",   [PROBE_CHECK_UPLOAD] = "upload"};

    return names[step];
}

const char *probe_check_result_state_name(enum probe_check_state state)
{
    static const char *const names[] = {[PROBE_CHECK_NOT_VERIFIED] = "not verified",
                                        [PROBE_CHECK_WORKS] = "works",
                                        [PROBE_CHECK_FAILS] = "fails"};

    return names[state];
}

enum probe_check_step probe_check_result_find_pull_step(const struct probe_check_result *result)
{
    for (enum probe_check_step step = 0; step < PROBE_CHECK_UPLOAD; step++)
        if (result->steps[step].state == PROBE_CHECK_FAILS)
            return step;
    for (enum probe_check_step step = 0; step < PROBE_CHECK_UPLOAD; step++)
        if (result->steps[step].state == PROBE_CHECK_NOT_VERIFIED &&
            result->steps[step].cause != PROBE_CHECK_CAUSE_SIDE_EFFECT)
            return step;
    return PROBE_CHECK_MANIFEST;
}

enum probe_check_step probe_check_result_find_push_step(const struct probe_check_result *result)
{
    const enum probe_check_step pull = probe_check_result_find_pull_step(result);

    if (pull > PROBE_CHECK_LOGIN || result->steps[PROBE_CHECK_UPLOAD].state == PROBE_CHECK_FAILS)
        return PROBE_CHECK_UPLOAD;
    return pull;
}

bool probe_check_result_has_other_host(const struct probe_check_result *result)
{
    return result->steps[PROBE_CHECK_NAME].cause == PROBE_CHECK_CAUSE_OTHER_SERVER;
}

static void append_cause(struct strbuf *text, const struct probe_check_result *result,
                         enum probe_check_step step)
{
    if (result->steps[step].state != PROBE_CHECK_WORKS)
        strbuf_format(text, " (%s: %s)", probe_check_result_step_name(step),
                      result->steps[step].text);
}

struct probe_check_summary probe_check_result_summarize(const struct probe_check_result *result)
{
    static const char *const verbs[] = {[PROBE_CHECK_NOT_VERIFIED] = "are not verified",
                                        [PROBE_CHECK_WORKS] = "work",
                                        [PROBE_CHECK_FAILS] = "fail"};
    const enum probe_check_step pull = probe_check_result_find_pull_step(result);
    const enum probe_check_step push = probe_check_result_find_push_step(result);
    struct probe_check_summary summary = {.pulls = result->steps[pull].state,
                                          .pushes = result->steps[push].state};
    struct strbuf text = strbuf_from_buffer(summary.text, sizeof(summary.text));
    /* Without roles the line begins with "Pulls work", which regha-migrate(7) prescribes. */
    const bool are_equal = summary.pulls == summary.pushes && !result->has_upload_with_login;

    strbuf_format(&text, "Pulls %s%s", are_equal ? "and pushes " : "", verbs[summary.pulls]);
    if (result->url[0] != '\0')
        strbuf_format(&text, " at %s", result->url);
    append_cause(&text, result, pull);
    if (!are_equal) {
        strbuf_format(&text, "; pushes %s", verbs[summary.pushes]);
        append_cause(&text, result, push);
    }
    if (result->has_plain_redirect)
        strbuf_add(&text, "; containerd refuses the redirect of downloads to plain HTTP");
    return summary;
}
