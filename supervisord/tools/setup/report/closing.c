/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/report/closing.h"

#include <string.h>

#include "supervisord/tools/setup/system/terminal/prompt.h"

/* The other commands have further steps, and print their own advice. */
bool setup_closing_has_screen(const struct setup_facts *facts)
{
    return facts->options->request == SETUP_REQUEST_SET_UP &&
           setup_prompt_is_interactive(facts->options) && !facts->options->prints_json &&
           !facts->choices->keeps_client_access && facts->client_url.host[0] != '\0' &&
           !setup_machine_has_state(facts->machine, CLI_STATE_ADOPTION) &&
           !setup_machine_has_state(facts->machine, CLI_STATE_REBUILD);
}

void setup_closing_prepare(struct setup_closing *closing, const struct setup_execution *run)
{
    /* An adoption has its own pulls. */
    if (run->call->json || run->facts->options->request == SETUP_REQUEST_ADOPT)
        return;
    *closing = (struct setup_closing){.last_line = setup_last_line_derive(run),
                                      .has_screen = setup_closing_has_screen(run->facts),
                                      .has_invited_nodes = run->invitation != NULL,
                                      .client_url = run->facts->client_url,
                                      .secrets = run->secrets};
}

static void print_screen(struct setup_closing *closing, bool have_joined, struct admin_call *call)
{
    const struct url *url = &closing->client_url;
    const uint16_t default_port = strcmp(url->scheme, "https") == 0 ? 443 : 80;

    printf("\n------------------------------------------------------------------------\n"
           "The clients' URL is %s://%s\n",
           url->scheme,
           url_format_authority(url->host, url->port == default_port ? 0 : url->port).text);
    if (!closing->last_line.should_serve && !closing->last_line.awaits_nodes)
        puts("\nPulls and pushes are not verified, because regha does not run.");
    setup_last_line_print(&closing->last_line);
    setup_password_report(&closing->secrets.password, call);
    if (closing->secrets.recovery_key[0] != '\0')
        printf("\nKeep the backup's recovery key outside the cluster:\n\n  %s\n",
               closing->secrets.recovery_key);
    printf("\n%s\nThose commands are above, and `%sreghactl setup` prints them again.\n",
           closing->has_invited_nodes && !have_joined ? SETUP_CLOSING_NEXT_JOIN
                                                      : SETUP_CLOSING_NEXT_PUSH,
           setup_prompt_get_sudo_prefix());
}

void setup_closing_print(struct setup_closing *closing, bool have_joined, struct admin_call *call)
{
    closing->last_line.should_serve |= have_joined;
    if (closing->has_screen)
        print_screen(closing, have_joined, call);
    else
        setup_last_line_print(&closing->last_line);
    explicit_bzero(closing, sizeof(*closing));
}
