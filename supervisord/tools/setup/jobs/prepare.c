/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/jobs/prepare.h"

#include <errno.h>

#include "base/cleanup.h"
#include "supervisord/tools/setup/actions/actions.h"
#include "supervisord/tools/setup/actions/requirements/node.h"
#include "supervisord/tools/setup/facts/ports.h"
#include "supervisord/tools/setup/facts/requirements/gap.h"
#include "supervisord/tools/setup/system/firewall/firewall_record.h"
#include "supervisord/tools/setup/system/terminal/prompt.h"

static int report_result(const struct setup_facts *facts, struct err *err)
{
    bool has_gap = setup_firewall_record_check(&facts->firewall, err) < 0;

    REQUIREMENTS_FOR_EACH (item, &facts->needs.list)
        has_gap |= setup_gap_warn(item);
    setup_firewall_warn(&facts->firewall, "");
    if (has_gap)
        return err_set(err, EPERM, "this node does not meet the requirements above");
    if (facts->firewall.missing_count + facts->firewall.closed_count > 0)
        puts("Check this node's firewall, which setup does not manage. The rest is prepared.");
    else
        puts("This node is prepared.");
    return 0;
}

int setup_prepare_run(const struct setup_options *options, struct admin_call *call, struct err *err)
{
    CLEANUP(admin_state_free) struct admin_state *state = NULL;
    struct setup_facts facts = {.options = options,
                                .needs.expects_node_proxy = options->given.uses_node_proxy};
    int r = setup_node_load(&state, &facts, err);

    if (r == 0)
        r = setup_ports_check_node_proxy(&facts.needs.list, err);
    if (r == 0)
        r = setup_needs_find_unmet(&facts.needs, false, err);
    if (r < 0)
        return r;
    facts.opens_firewall = options->opens_firewall && facts.firewall.missing_count > 0;
    const struct setup_plan plan = setup_plan_make_preparation(&facts);
    if (plan.has_changes) {
        printf("Setup %s:\n", options->dry_run ? "would" : "will");
        setup_actions_print(&plan, &facts, false);
        r = setup_prompt_confirm_plan(options, "\nMake these changes?", err);
        call->is_changed = r == 0;
    }
    if (r < 0 || options->dry_run)
        return r;
    r = setup_actions_execute(&plan, &(struct setup_execution){.facts = &facts, .call = call}, err);
    return r < 0 ? r : report_result(&facts, err);
}
