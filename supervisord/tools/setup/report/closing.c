/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/report/closing.h"

#include <string.h>

#include "supervisord/tools/setup/system/terminal/prompt.h"

/* An adoption keeps the old users and creates no backup, so it generates no secret to show. */
bool setup_closing_has_secrets(const struct setup_options *options)
{
    return setup_prompt_is_interactive(options) && !options->prints_json &&
           options->request != SETUP_REQUEST_ADOPT;
}

/* The other commands have further steps, and print their own advice. */
bool setup_closing_has_screen(const struct setup_facts *facts)
{
    const enum setup_request request = facts->options->request;

    if (!setup_closing_has_secrets(facts->options) || facts->client_url.host[0] == '\0')
        return false;
    if (request == SETUP_REQUEST_RESTORE)
        return !facts->options->is_drill;
    return request == SETUP_REQUEST_SET_UP &&
           !setup_machine_has_state(facts->machine, CLI_STATE_ADOPTION) &&
           !setup_machine_has_state(facts->machine, CLI_STATE_REBUILD);
}

void setup_closing_prepare(struct setup_closing *closing, const struct setup_execution *run)
{
    const struct setup_facts *facts = run->facts;

    /* An adoption has its own pulls. */
    if (run->call->json || facts->options->request == SETUP_REQUEST_ADOPT)
        return;
    *closing =
        (struct setup_closing){.last_line = setup_last_line_derive(run),
                               .has_screen = setup_closing_has_screen(facts),
                               .has_invited_nodes = run->invitation && !run->have_nodes_joined,
                               .is_rebuild = facts->step == SETUP_STEP_RESTORE,
                               .client_url = facts->client_url};
    if (setup_closing_has_secrets(facts->options))
        closing->secrets = run->secrets;
}

void setup_closing_print_secrets(struct setup_closing *closing, struct admin_call *call)
{
    setup_password_report(&closing->secrets.password, call);
    if (closing->secrets.recovery_key[0] != '\0')
        printf("\nKeep the backup's recovery key outside the cluster:\n\n  %s\n",
               closing->secrets.recovery_key);
    explicit_bzero(closing->secrets.recovery_key, sizeof(closing->secrets.recovery_key));
}

static void print_next_step(const struct setup_closing *closing, bool have_joined)
{
    const bool awaits_nodes = closing->has_invited_nodes && !have_joined;
    const char *join = awaits_nodes ? "join the other nodes, and then " : "";
    const char *sudo = setup_prompt_get_sudo_prefix();

    if (closing->is_rebuild)
        printf("\nNext: %srun `%sreghactl restore`.\n"
               "Backups begin only after `%sreghactl backup init`.\n",
               join, sudo, sudo);
    else
        printf("\n%s\nThose commands are above, and `%sreghactl setup` prints them again.\n",
               awaits_nodes ? SETUP_CLOSING_NEXT_JOIN : SETUP_CLOSING_NEXT_PUSH, sudo);
}

static void print_heading(const struct setup_closing *closing)
{
    const struct url *url = &closing->client_url;
    const uint16_t default_port = strcmp(url->scheme, "https") == 0 ? 443 : 80;

    printf("\n------------------------------------------------------------------------\n"
           "The clients' URL is %s://%s\n",
           url->scheme,
           url_format_authority(url->host, url->port == default_port ? 0 : url->port).text);
    if (!closing->last_line.should_serve && !closing->last_line.awaits_nodes)
        puts("\nPulls and pushes are not verified, because regha does not run.");
}

void setup_closing_print(struct setup_closing *closing, bool have_joined, struct admin_call *call)
{
    closing->last_line.should_serve |= have_joined;
    if (closing->has_screen)
        print_heading(closing);
    setup_last_line_print(&closing->last_line);
    setup_closing_print_secrets(closing, call);
    if (closing->has_screen)
        print_next_step(closing, have_joined);
}
