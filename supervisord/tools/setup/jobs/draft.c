/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/jobs/draft.h"

#include <errno.h>
#include <string.h>

#include <json.h>

#include "base/cleanup.h"
#include "base/os/process.h"
#include "base/strbuf.h"
#include "supervisord/tools/admin/shared/former_cluster.h"
#include "supervisord/tools/admin/shared/shared.h"
#include "supervisord/tools/setup/actions/actions.h"
#include "supervisord/tools/setup/choices/draft/validate.h"
#include "supervisord/tools/setup/choices/questions.h"
#include "supervisord/tools/setup/facts/check.h"
#include "supervisord/tools/setup/facts/contents.h"
#include "supervisord/tools/setup/report/outline.h"
#include "supervisord/tools/setup/system/command.h"
#include "supervisord/tools/setup/system/terminal/interrupt.h"
#include "supervisord/tools/setup/system/terminal/prompt.h"

static bool has_no_images(struct err *reason)
{
    const enum setup_contents contents = setup_contents_inspect(reason);

    return contents == SETUP_CONTENTS_EMPTY || contents == SETUP_CONTENTS_NO_STORAGE;
}

/* False if setup was interrupted before any registry could start. */
static bool is_founded(const struct setup_machine *machine)
{
    return admin_shared_is_enabled() || machine->is_reghad_running;
}

static int check_still_draft(const struct setup_machine *machine, struct err *err)
{
    if (access(PROCESS_DRAFT_PATH, F_OK) < 0)
        return err_set(err, EPERM,
                       "all nodes have joined, so setup does not start the cluster over");
    if (is_founded(machine) && !has_no_images(err))
        return err_set(err, EPERM, "setup does not start the cluster over, because %s", err->text);
    return 0;
}

/* Leaves `directory` as it is if the cluster has no backup, or one in a bucket. */
static void copy_backup_directory(const struct setup_machine *machine,
                                  char directory[SETUP_ANSWERS_DIRECTORY_BYTES])
{
    const char *location = setup_machine_is_configured(machine)
                               ? machine->settings->registries[0].backup.location
                               : "";
    const size_t length = strlen(location);

    if (length > 0 && length < SETUP_ANSWERS_DIRECTORY_BYTES &&
        !string_has_prefix(location, ADMIN_BACKUP_DIR "/"))
        memcpy(directory, location, length + 1);
}

/* With a majority, other commands can have changed these values since the first setup. */
static void add_configured_values(const struct setup_machine *machine, struct json_object *record)
{
    const struct setup_answers *configured = &machine->configured_values;
    struct setup_choices values = {.answers.node_count = configured->node_count};

    memcpy(values.answers.nodes, configured->nodes, sizeof(configured->nodes));
    memcpy(values.answers.virtual_address, configured->virtual_address,
           sizeof(configured->virtual_address));
    memcpy(values.answers.vrid, configured->vrid, sizeof(configured->vrid));
    memcpy(values.answers.port, configured->port, sizeof(configured->port));
    copy_backup_directory(machine, values.backup_location);
    setup_record_update(record, &values);
}

/* Another spelling of the same answer is no correction. */
static int normalize(const struct setup_machine *machine, struct setup_choices *choices,
                     struct err *err)
{
    const struct setup_answers *configured = &machine->configured_values;
    struct setup_answers *answers = &choices->answers;
    struct address address;
    const int r = answers->node_count > 0 ? setup_check_nodes(machine, answers, err) : 0;

    if (setup_answers_have_same_nodes(answers, configured))
        memcpy(answers->nodes, configured->nodes, sizeof(answers->nodes));
    if (address_parse(answers->virtual_address, &address) == 0)
        address_format_host(&address, answers->virtual_address);
    setup_answers_remove_trailing_slashes(choices->store_directory);
    setup_answers_normalize_url(answers);
    /* Setup chooses https if the storage requires it. */
    if (strcmp(strchrnul(answers->minio_url, ':'), strchrnul(configured->minio_url, ':')) == 0 &&
        strchr(answers->minio_url, ':'))
        memcpy(answers->minio_url, configured->minio_url, sizeof(answers->minio_url));
    return r;
}

/* One run of setup on a draft. */
struct correction {
    const struct setup_machine *machine;
    const struct setup_options *options;
    struct json_object *old_record, *new_record;
    struct setup_choices old, new; /* They point into their records. */
};

static void free_correction(struct correction *correction)
{
    setup_record_free(&correction->new_record);
    explicit_bzero(correction, sizeof(*correction));
}

static int merge_choices(struct correction *correction, struct err *err)
{
    const struct setup_answers *configured = &correction->machine->configured_values;
    struct setup_answers *answers = &correction->new.answers;

    add_configured_values(correction->machine, correction->old_record);
    int r = setup_record_apply(correction->old_record, &correction->old, err);
    if (r == 0)
        r = normalize(correction->machine, &correction->new, err);
    if (r < 0)
        return r;
    setup_record_update(correction->new_record, &correction->old);
    setup_record_update(correction->new_record, &correction->new);
    r = setup_record_apply(correction->new_record, &correction->new, err);
    if (answers->secret_key[0] == '\0' && strcmp(answers->access_key, configured->access_key) == 0)
        memcpy(answers->secret_key, configured->secret_key, sizeof(answers->secret_key));
    return r;
}

static bool has_new_answers(const struct correction *correction)
{
    const char *old_secret = correction->machine->configured_values.secret_key;
    const char *new_secret = correction->new.answers.secret_key;
    const bool *has = correction->old.enables, *declines = correction->new.declines;
    const bool lacks_tls = !has[SETUP_FEATURE_TLS] && !declines[SETUP_FEATURE_TLS];
    const bool lacks_login =
        !declines[SETUP_FEATURE_LOGIN] &&
        !has[declines[SETUP_FEATURE_ROLES] ? SETUP_FEATURE_LOGIN : SETUP_FEATURE_ROLES];

    if (correction->new.selects_recommended && (lacks_tls || lacks_login))
        return true;
    if (old_secret[0] != '\0' && new_secret[0] != '\0' && strcmp(old_secret, new_secret) != 0)
        return true;
    return !json_object_equal(correction->old_record, correction->new_record);
}

/* A first node that was restored from an early snapshot has the files of a draft. */
static bool do_all_nodes_run(const struct setup_machine *machine,
                             const struct setup_answers *answers)
{
    size_t running_count = 0;

    for (size_t i = 0; i < answers->node_count; i++)
        running_count += setup_check_is_running_peer(machine, answers->nodes[i].address);
    return running_count > 0 && running_count == answers->node_count - 1;
}

static int offer_questions(struct correction *correction, struct err *err)
{
    puts("This cluster is unfinished. Its answers are:");
    setup_outline_print(&correction->old, stdout);
    if (!setup_prompt_confirm("Change an answer?", false))
        return 0;
    const int r = setup_questions_revise(correction->machine, &correction->new, err);
    if (r < 0)
        return r;
    /* An update cannot remove an answer. */
    struct json_object *record = json_object_new_object();
    if (!record)
        return err_set(err, ENOMEM, "out of memory");
    setup_record_update(record, &correction->new);
    setup_record_free(&correction->new_record);
    correction->new_record = record;
    return setup_record_apply(record, &correction->new, err);
}

static void print_correction(const struct correction *correction, const struct setup_plan *plan,
                             const struct setup_reset *reset)
{
    const struct setup_answers *old = &correction->old.answers;

    printf("\nThe cluster is unfinished and has no images, so setup %s start it over:\n",
           correction->options->dry_run ? "would" : "will");
    setup_actions_print_undo(plan, reset);
    setup_outline_print(&correction->new, stdout);
    puts("The password, the CA and any recovery key will be new.\n"
         "Nodes that have joined run the old cluster until they get the new join line too.");
    for (size_t i = 0; i < old->node_count; i++)
        if (!setup_answers_find_address(&correction->new.answers, old->nodes[i].address))
            printf("If %s has joined, run `reghactl reset` there.\n", old->nodes[i].address);
}

static int replace_files(struct correction *correction, const struct setup_plan *plan,
                         const struct setup_reset *reset, struct err *err)
{
    SETUP_INTERRUPT_BLOCK_IN_SCOPE();
    int r = setup_actions_undo_files(plan, reset, err);

    if (r < 0)
        return r;
    setup_record_relocate(correction->new_record, reset->target);
    r = setup_record_apply(correction->new_record, &correction->new, err);
    correction->new.is_correction = true;
    copy_backup_directory(correction->machine, correction->new.former_backup_location);
    return r < 0 ? r : setup_record_save(&correction->new, err);
}

static int start_over(struct correction *correction, struct err *err)
{
    CLEANUP(setup_reset_fini) struct setup_reset reset = {.is_correction = true};
    const struct setup_options *options = correction->options;
    int r = setup_validate_correction(correction->machine, &correction->old.answers,
                                      &correction->new, err);

    if (r == 0)
        r = setup_reset_inspect(&reset, err);
    if (r < 0)
        return r;
    const struct setup_plan plan = setup_plan_make_reset(&reset);
    print_correction(correction, &plan, &reset);
    if (options->dry_run)
        return SETUP_STEP_RECREATE_DRAFT;
    r = setup_prompt_confirm_plan(options, "\nMake these changes?", err);
    /* A node can join, or a client can push, while the operator answers. */
    if (r == 0)
        r = check_still_draft(correction->machine, err);
    if (r == 0)
        r = setup_actions_undo_services(&plan, &reset, err);
    /* The stop lets a running upload finish. */
    if (r == 0 && check_still_draft(correction->machine, err) < 0)
        return err_set(err, EPERM, "%s; run `reghactl setup` to start regha again", err->text);
    if (r == 0)
        r = replace_files(correction, &plan, &reset, err);
    return r < 0 ? r : SETUP_STEP_RECREATE_DRAFT;
}

int setup_draft_review(const struct setup_machine *machine, const struct setup_options *options,
                       struct json_object **record, struct setup_choices *choices, struct err *err)
{
    CLEANUP(free_correction)
    struct correction correction = {.machine = machine,
                                    .options = options,
                                    .old_record = *record,
                                    .new_record = json_object_new_object(),
                                    .new = *choices};
    struct err reason;

    if (!correction.new_record)
        return err_set(err, ENOMEM, "out of memory");
    choices->enables[SETUP_FEATURE_SHARED_CONFIG] = true; /* Prints a new join line. */
    if (check_still_draft(machine, &reason) < 0) {
        fprintf(stderr, "Note: %s.\nTo start over anyway, use `reghactl reset`.\n", reason.text);
        return SETUP_STEP_CHANGE;
    }
    int r = merge_choices(&correction, err);
    if (r == 0 && !correction.old.is_correction &&
        do_all_nodes_run(machine, &correction.old.answers))
        return SETUP_STEP_CHANGE;
    if (r == 0 && !has_new_answers(&correction) && !options->assume_yes &&
        setup_prompt_has_terminal())
        r = offer_questions(&correction, err);
    if (r < 0)
        return r;
    if (!has_new_answers(&correction) && is_founded(machine))
        return SETUP_STEP_CHANGE;
    const int result =
        has_new_answers(&correction) ? start_over(&correction, err) : SETUP_STEP_FINISH_DRAFT;
    if (result < 0)
        return result;
    *choices = correction.new;
    setup_record_free(record);
    *record = json_object_get(correction.new_record);
    return result;
}

static bool has_node(const struct settings *settings, const struct address *address)
{
    for (size_t i = 0; i < settings->node_count; i++)
        if (address_is_same(&settings->nodes[i].address, address))
            return true;
    return false;
}

int setup_draft_leave(const struct admin_join *join, const struct setup_options *options,
                      struct err *err)
{
    CLEANUP(setup_reset_fini) struct setup_reset reset = {.is_correction = true};
    struct err reason;

    if (join->token_server.family == 0 || !admin_shared_is_enabled() ||
        !setup_command_has_systemd() || !admin_former_cluster_differs(&join->files, join->settings))
        return SETUP_DRAFT_CONTINUE;
    int r = setup_reset_inspect(&reset, err);
    if (r < 0)
        return r;
    if (!reset.settings || !has_node(reset.settings, &join->token_server))
        return SETUP_DRAFT_CONTINUE;
    if (!has_no_images(&reason)) {
        fprintf(stderr, "Note: setup does not reset this node, because %s.\n", reason.text);
        return SETUP_DRAFT_CONTINUE;
    }
    printf("This node's cluster has no images and was started over, so setup %s first:\n",
           options->dry_run ? "would" : "will");
    const struct setup_plan plan = setup_plan_make_reset(&reset);
    setup_actions_print_undo(&plan, &reset);
    if (options->dry_run)
        return SETUP_DRAFT_RESET;
    r = setup_actions_undo_services(&plan, &reset, err);
    if (r == 0)
        r = setup_actions_undo_files(&plan, &reset, err);
    return r < 0 ? r : SETUP_DRAFT_RESET;
}
