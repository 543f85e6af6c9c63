/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/report/proposal.h"

#include "supervisord/tools/setup/actions/actions.h"
#include "supervisord/tools/setup/adopt/offer.h"
#include "supervisord/tools/setup/adopt/report.h"
#include "supervisord/tools/setup/adopt/warnings.h"
#include "supervisord/tools/setup/facts/check.h"
#include "supervisord/tools/setup/facts/requirements/gap.h"
#include "supervisord/tools/setup/report/outline.h"

static void print_join(const struct setup_facts *facts)
{
    printf("  make this machine node %s of the cluster at %s, with the cluster's configuration\n",
           settings_get_local_node_name(facts->settings), facts->choices->answers.virtual_address);
    if (facts->machine->join->shared)
        puts("  let root on any node change that configuration");
    if (facts->garage.settings)
        printf("  keep this node's copy of the images in %s\n",
               admin_garage_files_get_directory(facts->settings));
}

/* Setup is about to create that directory, after which it would look intended. */
static void warn_about_metadata_disk(const struct setup_facts *facts)
{
    REQUIREMENTS_FOR_EACH (item, &facts->needs.list)
        if (item->kind == REQUIREMENT_MOUNT && item->mount == REQUIREMENT_MOUNT_METADATA)
            (void)setup_gap_warn(item);
}

static void warn_about_new_node(const struct setup_facts *facts)
{
    struct err problem;

    if (setup_check_subnet(facts->machine, &facts->choices->answers, &problem) < 0)
        fprintf(stderr, "Warning: %s.\n", problem.text);
    if (!facts->machine->join)
        setup_check_warn_silent_nodes(facts->machine, &facts->choices->answers);
    if (facts->garage.settings)
        setup_check_warn_memory();
    if (facts->machine->join)
        warn_about_metadata_disk(facts);
    setup_check_warn_clock(facts->machine);
    if (facts->choices->adoption)
        setup_adopt_warnings_print(facts);
    else
        setup_offer_import(facts);
}

void setup_proposal_print(const struct setup_plan *plan, const struct setup_facts *facts)
{
    const struct setup_machine *machine = facts->machine;
    const struct setup_options *options = facts->options;
    const bool edits_existing_files =
        !facts->is_new_node || (!machine->join && !machine->needs_new_registry_config);
    const bool is_short = !edits_existing_files && !options->is_verbose && !options->dry_run;

    printf("\n%s %s:\n", facts->choices->adoption ? "Adopt" : "Setup",
           options->dry_run ? "would" : "will");
    if (facts->is_new_node && machine->join)
        print_join(facts);
    else if (facts->is_new_node && facts->step != SETUP_STEP_RECREATE_DRAFT)
        setup_outline_print(facts->choices, stdout);
    if (is_short)
        setup_garage_server_print_metadata_plan(&facts->garage, stdout);
    setup_actions_print(plan, facts, is_short);
    if (facts->choices->adoption)
        setup_adopt_report_plan(facts, stdout);
    else if (is_short)
        puts("With --verbose or --dry-run, setup also lists each file and unit.");
    if (facts->is_new_node)
        warn_about_new_node(facts);
    setup_garage_server_warn(&facts->garage);
}
