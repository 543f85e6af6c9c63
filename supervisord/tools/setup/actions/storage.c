/* SPDX-License-Identifier: GPL-2.0-or-later */
/* storage - the actions on the bucket or the directory of the images, and their move. */
#include <errno.h>
#include <unistd.h>

#include "supervisord/tools/admin/backup/move.h"
#include "supervisord/tools/setup/actions/action.h"
#include "supervisord/tools/setup/plan/edits.h"
#include "supervisord/tools/setup/system/drop_ins.h"
#include "supervisord/tools/setup/system/http.h"

/* A bucket. */

static void describe_bucket(const struct setup_facts *facts)
{
    const struct setup_answers *answers = &facts->choices->answers;

    printf("  create the bucket %s at %s\n", answers->bucket, answers->minio_url);
}

static int create_bucket(struct setup_execution *run, struct err *err)
{
    return setup_http_create_bucket(&run->facts->choices->answers, err);
}

static void describe_bucket_test(const struct setup_facts *facts)
{
    printf("  write and delete a test object in the bucket %s\n", facts->choices->answers.bucket);
}

static int test_bucket(struct setup_execution *run, struct err *err)
{
    return setup_http_check_bucket_writable(&run->facts->choices->answers, err);
}

static void describe_unverified_storage(const struct setup_facts *facts)
{
    printf("  use %s without verifying its certificate (skipverify)\n",
           facts->choices->answers.minio_url);
}

/* A directory. */

static void describe_removal(const struct setup_facts *facts)
{
    printf("  remove %s if it is empty, so that this node serves only after the move\n",
           facts->machine->configured_values.directory);
}

/* Without the directory, a Backup node does not start its registry, and no registry can store a push. */
static int remove_empty_directory(struct setup_execution *run, struct err *err)
{
    const char *path = run->facts->machine->configured_values.directory;

    if (rmdir(path) < 0 && errno != ENOENT)
        return err_set_from_errno(err, "%s lacks the cluster's image regha/any, so move it away",
                                  path);
    return 0;
}

static void describe_directory(const struct setup_facts *facts)
{
    printf("  create the directory %s/docker/registry/v2 for the user %s\n", facts->directory.path,
           facts->directory.user);
}

static int create_directory(struct setup_execution *run, struct err *err)
{
    return setup_directory_create(&run->facts->directory, err);
}

static void describe_drop_ins(const struct setup_facts *facts)
{
    printf("  %s " SETUP_DROP_INS_NAME
           ", a drop-in for the units of the registry and regha-launcher\n",
           facts->directory.path ? "write" : "remove");
}

static int update_drop_ins(struct setup_execution *run, struct err *err)
{
    const struct setup_facts *facts = run->facts;

    return setup_drop_ins_update(facts->settings->registries[0].params.name,
                                 facts->directory.path ? &facts->directory : NULL, err);
}

static int remove_drop_ins(const struct setup_reset *reset, struct err *err)
{
    return setup_drop_ins_update(reset->settings->registries[0].params.name, NULL, err);
}

/* A move. */

static int stage_new_storage(void *owner, struct admin_change *change, struct err *err)
{
    const struct setup_execution *run = owner;
    struct admin_htpasswd_password unused_password; /* A move adds no user. */

    return setup_edits_stage(run->facts->machine, run->facts->choices, change, &unused_password,
                             err);
}

static int finish_switch(void *owner, struct err *err)
{
    struct setup_execution *run = owner;

    return run->facts->has_stale_drop_ins ? update_drop_ins(run, err) : 0;
}

static int move_images(struct setup_execution *run, struct err *err)
{
    const struct admin_move move = {
        .registry_name = run->facts->settings->registries[0].params.name,
        .ca_path = run->facts->choices->storage_ca_path,
        .owner = run,
        .stage = stage_new_storage,
        .on_switched = finish_switch,
    };

    return admin_move_run(run->call, &move, err);
}

static int end_move(struct setup_execution *run, struct err *err)
{
    return admin_move_end(run->call, run->facts->settings->registries[0].params.name, err);
}

const struct setup_action_type setup_actions_for_storage[SETUP_ACTION_COUNT] = {
    [SETUP_ACTION_CREATE_BUCKET] = {"create-bucket", .describe = describe_bucket,
                                    .execute = create_bucket},
    [SETUP_ACTION_TEST_BUCKET] = {"test-bucket", .describe = describe_bucket_test,
                                  .execute = test_bucket},
    [SETUP_NOTE_UNVERIFIED_STORAGE] = {"unverified-storage",
                                       .describe = describe_unverified_storage,
                                       .is_always_shown = true},
    [SETUP_ACTION_REMOVE_DIRECTORY] = {"remove-directory", .describe = describe_removal,
                                       .execute = remove_empty_directory},
    [SETUP_ACTION_CREATE_DIRECTORY] = {"create-directory", .describe = describe_directory,
                                       .execute = create_directory},
    [SETUP_ACTION_UPDATE_DROP_INS] =
        {"update-drop-ins", .describe = describe_drop_ins, .execute = update_drop_ins,
         .undo = remove_drop_ins, .undo_moves_files = true,
         .remaining_files = {"/etc/systemd/system/*.d/" SETUP_DROP_INS_NAME,
                             "because no valid regha.conf names its registry"}},
    [SETUP_NOTE_ABANDONED_STORAGE] =
        {"abandoned-storage",
         .text =
             "stop serving the images in the current storage; they are not copied (see `reghactl store move`)"},
    [SETUP_NOTE_ABANDONED_DIRECTORY] =
        {"abandoned-directory",
         .text =
             "stop using the registry's local image directory; any images in it are not copied (see `reghactl store move`)"},
    [SETUP_ACTION_MOVE_IMAGES] =
        {"move-images",
         .text = "copy the images, and refuse pushes during the last copy and the switch",
         .is_always_shown = true, .execute = move_images},
    [SETUP_ACTION_END_MOVE] =
        {"end-move", .text = "end the interrupted move, and accept pushes in the current storage",
         .is_always_shown = true, .execute = end_move},
};
