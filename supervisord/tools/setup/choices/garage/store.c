/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/choices/garage/store.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include <sodium.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/net/url.h"
#include "supervisord/settings/garage_toml.h"
#include "supervisord/settings/managed_store.h"
#include "supervisord/tools/admin/shared/shared.h"
#include "supervisord/tools/setup/system/garage/config.h"
#include "supervisord/tools/setup/system/garage/server.h"
#include "supervisord/tools/setup/system/terminal/prompt.h"

#define DEFAULT_DIRECTORY       "/var/lib/garage"
#define DEFAULT_PLAIN_DIRECTORY "/var/lib/docker-registry"
#define FEW_NODES_TEXT                                                                                    \
    "regha creates a storage only on three or more machines: with fewer, a failed machine stops "         \
    "the pushes or loses images. With one machine, use --directory. With two, use --directory on a file " \
    "server, or --s3, or add a third"

static bool is_storage_chosen(const struct setup_machine *machine,
                              const struct setup_choices *choices)
{
    return machine->join || setup_machine_is_configured(machine) ||
           !machine->needs_new_registry_config || setup_choices_name_storage(choices);
}

static bool has_no_storage(const struct setup_machine *machine)
{
    if (access(GARAGE_TOML_PATH, F_OK) == 0 || machine->guessed_values.node_count > 1)
        return false;
    for (enum store_kind kind = 0; kind < STORE_KIND_COUNT; kind++)
        if (setup_machine_is_listening(store_kind_get(kind)->s3_port))
            return false;
    return true;
}

static int propose_garage(struct setup_choices *choices, bool is_interactive, struct err *err)
{
    puts("No storage server runs on this machine, so regha will keep a copy of the images on each "
         "node,\nwith Garage. To use another storage, start setup again with --s3 or --directory.");
    for (;;) {
        snprintf(choices->store_directory, sizeof(choices->store_directory), DEFAULT_DIRECTORY);
        if (is_interactive &&
            setup_prompt_text("Directory for the images on each node", choices->store_directory,
                              sizeof(choices->store_directory), err) < 0)
            return -ECANCELED;
        const char *problem = setup_garage_config_validate_path(choices->store_directory);
        if (!problem)
            return 0;
        printf("  the directory %s\n", problem);
    }
}

static int propose_directory(struct setup_answers *answers, bool is_interactive, struct err *err)
{
    puts("One machine keeps its images in a directory, and can grow into a cluster later.");
    snprintf(answers->directory, sizeof(answers->directory), DEFAULT_PLAIN_DIRECTORY);
    if (!is_interactive)
        return 0;
    const int r = setup_prompt_text("Directory for the images", answers->directory,
                                    sizeof(answers->directory), err);
    setup_answers_remove_trailing_slashes(answers->directory);
    return r;
}

static int offer_storage(const struct setup_machine *machine, struct setup_choices *choices,
                         bool is_interactive, struct err *err)
{
    char former_directory[PATH_MAX];

    /* A purge of the package leaves Garage, but deletes its S3 key. */
    if (setup_garage_server_find_directory(former_directory))
        return err_set(
            err, EEXIST,
            "%s has the Garage of a former cluster; to start over, run `reghactl reset`, "
            "which moves the data aside. To use that Garage, give its key with --access-key",
            former_directory);
    if (!has_no_storage(machine))
        return 0;
    if (choices->answers.node_count == 1)
        return propose_directory(&choices->answers, is_interactive, err);
    if (choices->answers.node_count < MANAGED_STORE_COPIES)
        return err_set(err, EINVAL, "no storage answers. " FEW_NODES_TEXT);
    return propose_garage(choices, is_interactive, err);
}

/* Garage accepts only keys of this form. */
struct s3_key {
    uint8_t id[12], secret[32];
};

static void set_s3_key(struct setup_answers *answers, const struct s3_key *key)
{
    memcpy(answers->access_key, "GK", 2);
    sodium_bin2hex(answers->access_key + 2, sizeof(answers->access_key) - 2, key->id,
                   sizeof(key->id));
    sodium_bin2hex(answers->secret_key, sizeof(answers->secret_key), key->secret,
                   sizeof(key->secret));
}

static void generate_s3_key(struct setup_answers *answers)
{
    struct s3_key key;

    randombytes_buf(&key, sizeof(key));
    set_s3_key(answers, &key);
    explicit_bzero(&key, sizeof(key));
}

/* config.yml gets the key only with the switch, and a repeated move must not leave more keys behind. */
static int derive_s3_key(struct setup_answers *answers, struct err *err)
{
    CLEANUP(file_free) struct file token = {.bytes = NULL};
    struct s3_key key;
    const int r = file_read(MANAGED_STORE_ADMIN_TOKEN, ADMIN_SNAPSHOT_FILE_BYTES_MAX, &token, err);

    if (r < 0)
        return err_set(err, -r, MANAGED_STORE_ADMIN_TOKEN " %s", err->text);
    crypto_generichash((uint8_t *)&key, sizeof(key), (const uint8_t *)token.bytes,
                       token.length_bytes, NULL, 0);
    set_s3_key(answers, &key);
    explicit_bzero(&key, sizeof(key));
    return 0;
}

int setup_garage_store_check_options(const struct setup_choices *choices, struct err *err)
{
    const char *problem = setup_garage_config_validate_path(choices->store_directory);

    if (problem)
        return err_set(err, EINVAL, "the directory of --create-store %s", problem);
    if (choices->answers.node_count < MANAGED_STORE_COPIES)
        return err_set(err, EINVAL, FEW_NODES_TEXT);
    return 0;
}

static int create(const struct setup_machine *machine, struct setup_choices *choices,
                  struct err *err)
{
    struct setup_answers *answers = &choices->answers;
    const int r = setup_garage_store_check_options(choices, err);

    if (r < 0)
        return r;
    if (answers->secret_key[0] == '\0')
        generate_s3_key(answers);
    snprintf(answers->minio_url, sizeof(answers->minio_url), "http://127.0.0.1:%d",
             MANAGED_STORE_S3_PORT);
    snprintf(answers->region, sizeof(answers->region), SETUP_GARAGE_REGION);
    setup_answers_fill_missing(answers, &machine->guessed_values);
    answers->store = (struct settings_store){
        .kind = STORE_KIND_GARAGE, .is_consistent = true, .spare_node_count = 1};
    memcpy(answers->store.managed_directory, choices->store_directory,
           sizeof(answers->store.managed_directory));
    return 0;
}

static bool uses_created_garage(const struct setup_machine *machine)
{
    struct url url;

    return admin_garage_files_get_directory(machine->settings) &&
           url_parse(machine->configured_values.minio_url, &url) == URL_OK &&
           url.port == MANAGED_STORE_S3_PORT && registry_endpoint_is_loopback(url.host);
}

/* The registry keeps its storage until Garage has a layout. */
static int choose_for_move(const struct setup_machine *machine, struct setup_choices *choices,
                           struct err *err)
{
    const char *configured = admin_garage_files_get_directory(machine->settings);

    if (configured && strcmp(configured, choices->store_directory) != 0)
        return err_set(err, EEXIST, "the new storage is already in %s", configured);
    if (!configured || access(MANAGED_STORE_PENDING, F_OK) == 0) {
        choices->move_phase = SETUP_MOVE_PHASE_CREATE_STORE;
        choices->enables[SETUP_FEATURE_SHARED_CONFIG] = true;
        return SETUP_GARAGE_STORE_MANAGED;
    }
    int r = derive_s3_key(&choices->answers, err);
    if (r == 0)
        r = create(machine, choices, err);
    return r < 0 ? r : SETUP_GARAGE_STORE_MANAGED;
}

/* The saved cluster was about to move to its Garage, so the images can be restored right there. */
static bool rebuilds_into_prepared_garage(const struct setup_machine *machine,
                                          const struct setup_choices *choices)
{
    return setup_machine_is_being_rebuilt(machine) && !admin_shared_is_enabled() &&
           !uses_created_garage(machine) && choices->answers.directory[0] == '\0' &&
           !setup_machine_has_other_storage(machine, &choices->answers);
}

int setup_garage_store_choose(const struct setup_machine *machine, enum setup_step step,
                              struct setup_choices *choices, bool is_interactive, struct err *err)
{
    const char *configured = admin_garage_files_get_directory(machine->settings);
    char *directory = choices->store_directory;

    if (!is_storage_chosen(machine, choices)) {
        const int r = offer_storage(machine, choices, is_interactive, err);
        if (r < 0)
            return r;
    }
    setup_answers_remove_trailing_slashes(directory);
    if (!configured && directory[0] == '\0')
        return choices->server.program && !machine->join
                   ? err_set(err, EINVAL, "--garage needs --create-store")
                   : SETUP_GARAGE_STORE_UNMANAGED;
    if (directory[0] != '\0' && step == SETUP_STEP_MOVE && !uses_created_garage(machine))
        return choose_for_move(machine, choices, err);
    if (directory[0] != '\0' && setup_machine_is_configured(machine) &&
        strcmp(directory, configured ? configured : "") != 0)
        return err_set(
            err, EEXIST,
            "the registry already has a storage, and --create-store does not move images%s",
            configured ? "" : "; `reghactl store move` does");
    /* With this, a repeated setup also prints the join command again. */
    if (!machine->join && (directory[0] != '\0' || !admin_shared_is_enabled()))
        choices->enables[SETUP_FEATURE_SHARED_CONFIG] = true;
    const bool is_prepared = configured && rebuilds_into_prepared_garage(machine, choices);
    if (is_prepared)
        setup_answers_clear_storage(&choices->answers);
    /* An interrupted setup may have written only one of regha.conf and config.yml. */
    if (configured && !machine->needs_new_registry_config && !is_prepared)
        return SETUP_GARAGE_STORE_MANAGED;
    if (configured)
        snprintf(directory, sizeof(choices->store_directory), "%s", configured);
    const int r = create(machine, choices, err);
    return r < 0 ? r : SETUP_GARAGE_STORE_MANAGED;
}
