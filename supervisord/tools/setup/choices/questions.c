/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/choices/questions.h"

#include <errno.h>
#include <string.h>

#include "supervisord/tools/admin/shared/shared.h"
#include "supervisord/tools/admin/tls/public_name.h"
#include "supervisord/tools/admin/users/htpasswd.h"
#include "supervisord/tools/setup/choices/backup.h"
#include "supervisord/tools/setup/choices/garage/store.h"
#include "supervisord/tools/setup/choices/store.h"
#include "supervisord/tools/setup/facts/check.h"
#include "supervisord/tools/setup/model/nodes.h"
#include "supervisord/tools/setup/system/command.h"
#include "supervisord/tools/setup/system/gateway.h"
#include "supervisord/tools/setup/system/http.h"
#include "supervisord/tools/setup/system/terminal/prompt.h"

static int fail_missing_option(const char *description, const char *option, struct err *err)
{
    return err_set(err, EINVAL, "%s is missing; use %s", description, option);
}

static int prompt_nodes(const struct setup_machine *machine, struct setup_answers *answers,
                        struct err *err)
{
    const struct setup_answers defaults =
        answers->node_count > 0 ? *answers : machine->guessed_values;
    char node_list[SETUP_NODES_LIST_BYTES];
    int r;

    if (machine->minio_volumes_problem)
        printf("MINIO_VOLUMES %s.\n", machine->minio_volumes_problem);
    do {
        setup_nodes_format(&defaults, node_list, sizeof(node_list));
        if (setup_prompt_text("Addresses of all nodes (IPs or host names), separated by spaces",
                              node_list, sizeof(node_list), err) < 0)
            return -ECANCELED;
        r = setup_nodes_parse(node_list, answers, err);
        if (r == 0)
            r = setup_check_nodes(machine, answers, err);
        if (r == 0)
            r = setup_check_subnet(machine, answers, err);
        if (r < 0)
            printf("  %s\n", err->text);
    } while (r < 0);
    return 0;
}

static int complete_nodes(const struct setup_machine *machine, struct setup_answers *answers,
                          bool is_interactive, struct err *err)
{
    if (answers->node_count > 0)
        return setup_check_nodes(machine, answers, err);
    if (is_interactive)
        return prompt_nodes(machine, answers, err);
    if (machine->minio_volumes_problem)
        return err_set(err, EINVAL, "MINIO_VOLUMES %s; use --nodes",
                       machine->minio_volumes_problem);
    /* Only a directory is likely to be meant for a single machine. */
    if (machine->guessed_values.node_count < (answers->directory[0] != '\0' ? 1 : 2))
        return fail_missing_option("the list of nodes", "--nodes", err);
    setup_answers_fill_missing(answers, &machine->guessed_values);
    return setup_check_nodes(machine, answers, err);
}

static int complete_virtual_address(const struct setup_machine *machine,
                                    struct setup_answers *answers, bool is_interactive,
                                    struct err *err)
{
    bool must_join;

    if (answers->virtual_address[0] != '\0')
        return setup_check_virtual_address(machine, answers, &must_join, err);
    if (!is_interactive)
        return fail_missing_option("the address that clients use", "--vip", err);
    for (;;) {
        if (setup_prompt_text("Address that clients use (an unused IP in the nodes' network)",
                              answers->virtual_address, sizeof(answers->virtual_address), err) < 0)
            return -ECANCELED;
        const int r = setup_check_virtual_address(machine, answers, &must_join, err);
        if (r == 0 || must_join)
            return r;
        printf("  %s\n", err->text);
        answers->virtual_address[0] = '\0';
    }
}

static void detect_gateway(const struct setup_machine *machine, struct setup_answers *answers)
{
    char interface[IFNAMSIZ];
    struct address address;

    if ((!machine->settings || setup_machine_has_foreign_gateway(machine)) &&
        answers->node_count > 1 && address_parse(answers->virtual_address, &address) == 0 &&
        machine->host_ops.find_interface_by_prefix(machine->host_ops.owner, &address, interface) ==
            0)
        setup_gateway_detect(interface, answers);
}

static int check_storage_endpoint(const struct setup_machine *machine,
                                  struct setup_choices *choices, struct err *err)
{
    struct setup_answers *answers = &choices->answers;
    /* A join cannot adapt the files, so it must work with the URL as it is. */
    const int r = machine->join ? 0 : setup_http_negotiate_tls(answers, err);
    if (r < 0)
        return r;
    setup_check_warn_single_storage_node(machine, answers);
    return setup_store_identify(machine, choices, err);
}

static int check_key_syntax(const struct setup_answers *answers, struct err *err)
{
    const char *problem;

    if ((problem = setup_answers_validate_access_key(answers->access_key)) != NULL)
        return err_set(err, EINVAL, "the S3 access key %s", problem);
    if ((problem = setup_answers_validate_secret_key(answers->secret_key)) != NULL)
        return err_set(err, EINVAL, "the S3 secret key %s", problem);
    return 0;
}

static int complete_s3_keys(struct setup_answers *answers, bool is_interactive, struct err *err)
{
    if (!is_interactive && answers->access_key[0] == '\0')
        return fail_missing_option("the S3 access key", "--access-key", err);
    if (!is_interactive && answers->secret_key[0] == '\0')
        return fail_missing_option("the S3 secret key", "--secret-file", err);
    for (bool has_keys = answers->secret_key[0] != '\0';; has_keys = true) {
        if (has_keys) {
            const int syntax_result = check_key_syntax(answers, err);
            const int r =
                syntax_result < 0 ? syntax_result : setup_http_check_bucket_access(answers, err);

            if (!is_interactive || (syntax_result == 0 && r != -EACCES))
                return r;
            printf("  %s\n", err->text);
        }
        if (setup_prompt_text("Access key of the storage", answers->access_key,
                              sizeof(answers->access_key), err) < 0 ||
            setup_prompt_secret("S3 secret key (not shown)", answers->secret_key,
                                sizeof(answers->secret_key), err) < 0)
            return -ECANCELED;
    }
}

/*
 * A running cluster may use any storage, so setup leaves it alone unless an option names it. Before
 * the first start, the check saves the operator from a registry that cannot work.
 */
static bool concerns_storage(const struct setup_machine *machine, const struct setup_answers *given)
{
    if (given->directory[0] != '\0')
        return false;
    if (setup_answers_has_s3_setting(given))
        return true;
    if (!setup_machine_is_configured(machine) || machine->needs_new_registry_config)
        return !machine->join;
    return !machine->is_reghad_running && machine->configured_values.secret_key[0] != '\0' &&
           !settings_is_local_node_witness(machine->settings);
}

/* Returns like setup_questions_complete(). */
static int complete_storage(const struct setup_machine *machine, struct setup_choices *choices,
                            bool is_interactive, struct err *err)
{
    struct setup_answers *answers = &choices->answers;
    const bool has_url = answers->minio_url[0] != '\0';

    setup_answers_fill_missing(answers, &machine->guessed_values);
    int r = has_url ? 0 : setup_store_guess_url(choices, err);
    if (r == 0)
        r = setup_check_storage_options(machine, answers, err);
    if (r == 0)
        r = check_storage_endpoint(machine, choices, err);
    return r < 0 ? r : complete_s3_keys(answers, is_interactive, err);
}

bool setup_questions_supports_gc(const struct setup_machine *machine,
                                 const struct setup_answers *answers)
{
    const enum store_listing listing = store_kind_get(answers->store.kind)->listing;

    if (machine->registry.is_pull_through_cache)
        return false;
    if (answers->directory[0] != '\0' || listing == STORE_LISTING_CONSISTENT)
        return true;
    return listing == STORE_LISTING_CONSISTENT_IF_CONFIRMED && answers->store.is_consistent;
}

static bool lacks_feature(const struct setup_machine *machine, const struct setup_choices *choices,
                          enum setup_feature feature)
{
    switch (feature) {
    case SETUP_FEATURE_SHARED_CONFIG:
        return !admin_shared_is_enabled();
    case SETUP_FEATURE_TLS:
        return !machine->registry.uses_tls;
    case SETUP_FEATURE_LOGIN:
        return !machine->has_login;
    case SETUP_FEATURE_ROLES: /* Roles build on regha's own users, so a third-party token server stays. */
        return machine->has_login ? strcmp(machine->registry.auth_backend, "htpasswd") == 0
                                  : choices->enables[SETUP_FEATURE_LOGIN];
    case SETUP_FEATURE_GC_SCHEDULE: /* A repeated setup must not begin to delete data. */
        return !setup_machine_is_configured(machine) &&
               setup_questions_supports_gc(machine, &choices->answers);
    case SETUP_FEATURE_COUNT:
        break;
    }
    return false;
}

/* A feature without a question is always selected. */
static const char *const feature_questions[SETUP_FEATURE_COUNT] = {
    [SETUP_FEATURE_TLS] = "Use TLS, with a new CA for this cluster?",
    [SETUP_FEATURE_LOGIN] = "Require a login?",
    [SETUP_FEATURE_ROLES] = "Use roles, for which clients need a second port?",
};

static int name_first_user(struct setup_choices *choices, bool should_prompt, struct err *err)
{
    for (;;) {
        snprintf(choices->login_user, sizeof(choices->login_user), "admin");
        if (should_prompt && setup_prompt_text("Name of the first user", choices->login_user,
                                               sizeof(choices->login_user), err) < 0)
            return -ECANCELED;
        if (admin_htpasswd_validate_name(choices->login_user, err) == 0)
            return 0;
        printf("  %s\n", err->text);
    }
}

static bool can_use_node_proxy(const struct setup_choices *choices)
{
    return choices->enables[SETUP_FEATURE_TLS] && choices->enables[SETUP_FEATURE_ROLES] &&
           strcmp(choices->answers.port, "443") != 0 && setup_command_has_systemd();
}

static bool ask_for_node_proxy(const struct setup_choices *choices)
{
    return can_use_node_proxy(choices) &&
           setup_prompt_confirm("Serve clients on port 443, which installs nginx?",
                                choices->uses_node_proxy);
}

/* Selects each recommended feature that the cluster lacks. If `should_prompt`, the operator can decline it. */
static int select_features(const struct setup_machine *machine, struct setup_choices *choices,
                           bool should_prompt, struct err *err)
{
    for (enum setup_feature i = 0; i < SETUP_FEATURE_COUNT; i++) {
        /* Only the operator's own config.yml can have clients or a proxy that cannot use roles. */
        const bool is_implied = i == SETUP_FEATURE_ROLES && machine->needs_new_registry_config;
        const char *question = should_prompt && !is_implied ? feature_questions[i] : NULL;

        if (!choices->enables[i] && !choices->declines[i] && lacks_feature(machine, choices, i))
            choices->enables[i] = !question || setup_prompt_confirm(question, true);
    }
    if (choices->enables[SETUP_FEATURE_LOGIN] && choices->login_user[0] == '\0' &&
        name_first_user(choices, should_prompt, err) < 0)
        return -ECANCELED;
    return 0;
}

/* The draft's record has the answers to the other features. */
static int complete_draft_features(const struct setup_machine *machine,
                                   struct setup_choices *choices, struct err *err)
{
    choices->enables[SETUP_FEATURE_GC_SCHEDULE] =
        lacks_feature(machine, choices, SETUP_FEATURE_GC_SCHEDULE);
    return choices->selects_recommended ? select_features(machine, choices, false, err) : 0;
}

static int ask_for_public_name(const struct setup_machine *machine, struct setup_choices *choices,
                               struct err *err)
{
    char *name = choices->public_name;
    const bool needs_name = choices->enables[SETUP_FEATURE_TLS] ||
                            (choices->enables[SETUP_FEATURE_ROLES] && machine->registry.uses_tls);

    if (!needs_name || name[0] != '\0' || choices->dns_name_count > 0)
        return 0;
    puts("Some clients need a name for the registry. It also works without a DNS server.");
    if (choices->enables[SETUP_FEATURE_TLS] && !choices->certificate_path)
        puts("To add or change it later, you must give every client a new CA.");
    for (;;) {
        if (setup_prompt_text(
                "Name that clients use (such as registry.example.org; empty for none)", name,
                sizeof(choices->public_name), err) < 0)
            return -ECANCELED;
        if (name[0] == '\0' || admin_public_name_validate(name, err) == 0)
            return 0;
        printf("  %s\n", err->text);
        name[0] = '\0';
    }
}

/* A script gets the answers that a terminal proposes. */
static int complete_features(const struct setup_machine *machine, enum setup_step step,
                             struct setup_choices *choices, bool is_interactive, struct err *err)
{
    const bool is_new = !setup_machine_is_configured(machine) && !machine->join && !choices->drill;
    int r = 0;

    /* The old registry determines the other features. */
    if (choices->adoption) {
        choices->enables[SETUP_FEATURE_GC_SCHEDULE] =
            setup_questions_supports_gc(machine, &choices->answers);
        return 0;
    }
    if (setup_step_uses_draft(step))
        return complete_draft_features(machine, choices, err);
    /* An existing cluster gets a feature only through its option. */
    if (is_new || choices->selects_recommended)
        r = select_features(machine, choices, is_interactive && !choices->selects_recommended, err);
    if (r < 0 || !is_interactive)
        return r;
    if (is_new && !choices->uses_node_proxy)
        choices->uses_node_proxy = ask_for_node_proxy(choices);
    if (is_new || !machine->registry.uses_tls)
        r = ask_for_public_name(machine, choices, err);
    return r < 0 ? r : setup_backup_ask(machine, choices, err);
}

int setup_questions_complete(const struct setup_machine *machine, enum setup_step step,
                             struct setup_choices *choices, bool is_interactive, struct err *err)
{
    const struct setup_answers *guess = &machine->guessed_values;
    struct setup_answers *answers = &choices->answers, defaults = {.node_count = 0};

    setup_store_avoid_lost_vip(machine, answers);
    const bool has_s3_setting = setup_answers_has_s3_setting(answers);
    bool checks_storage = choices->garage_config_path || concerns_storage(machine, answers);

    memcpy(defaults.vrid, guess->vrid, sizeof(defaults.vrid));
    memcpy(defaults.port, guess->port, sizeof(defaults.port));
    setup_answers_normalize_url(answers);
    setup_answers_fill_missing(answers, &machine->configured_values);
    setup_answers_fill_missing(answers, &defaults);
    if (strcmp(answers->minio_url, machine->configured_values.minio_url) == 0)
        answers->skips_storage_verification = machine->configured_values.skips_storage_verification;
    int r = setup_check_numbers(answers, err);
    if (r == 0)
        r = complete_nodes(machine, answers, is_interactive, err);
    if (r == 0 && !choices->is_correction)
        r = complete_virtual_address(machine, answers, is_interactive, err);
    if (r < 0)
        return r;
    detect_gateway(machine, answers);
    const int choice = setup_garage_store_choose(machine, step, choices, is_interactive, err);
    if (choice < 0)
        return choice;
    const bool is_managed = choice == SETUP_GARAGE_STORE_MANAGED;
    checks_storage &= (!is_managed || has_s3_setting) && answers->directory[0] == '\0';
    if (!checks_storage && !is_managed)
        setup_store_warn_about_configured_garage(machine);
    const int has_bucket =
        checks_storage ? complete_storage(machine, choices, is_interactive, err) : 1;
    r = has_bucket < 0 ? has_bucket
                       : complete_features(machine, step, choices, is_interactive, err);
    return r < 0 ? r : has_bucket;
}

static int revise_optional_text(const char *prompt, char *answer, size_t size_bytes,
                                struct err *err)
{
    const int r = setup_prompt_text(prompt, answer, size_bytes, err);

    if (strcmp(answer, "-") == 0)
        answer[0] = '\0';
    return r;
}

static int revise_tls(struct setup_choices *choices, struct err *err)
{
    bool *uses_tls = &choices->enables[SETUP_FEATURE_TLS];

    if (!choices->certificate_path && !choices->selects_recommended)
        *uses_tls = setup_prompt_confirm(feature_questions[SETUP_FEATURE_TLS], *uses_tls);
    if (*uses_tls)
        return revise_optional_text("Name that clients use (- for none)", choices->public_name,
                                    sizeof(choices->public_name), err);
    choices->public_name[0] = '\0';
    choices->dns_name_count = 0;
    return 0;
}

static int revise_login(struct setup_choices *choices, struct err *err)
{
    const bool had_login = choices->enables[SETUP_FEATURE_LOGIN];
    const bool has_login = choices->selects_recommended ||
                           setup_prompt_confirm(feature_questions[SETUP_FEATURE_LOGIN], had_login);

    if (has_login != had_login) {
        choices->enables[SETUP_FEATURE_LOGIN] = choices->enables[SETUP_FEATURE_ROLES] = has_login;
        snprintf(choices->login_user, sizeof(choices->login_user), "%s", has_login ? "admin" : "");
    }
    if (!has_login)
        return 0;
    return setup_prompt_text("Name of the first user", choices->login_user,
                             sizeof(choices->login_user), err);
}

int setup_questions_revise(const struct setup_machine *machine, struct setup_choices *choices,
                           struct err *err)
{
    struct setup_answers *answers = &choices->answers;
    int r = prompt_nodes(machine, answers, err);

    if (r == 0)
        r = setup_prompt_text("Address that clients use", answers->virtual_address,
                              sizeof(answers->virtual_address), err);
    if (r == 0 && choices->store_directory[0] != '\0')
        r = setup_prompt_text("Directory for the images on each node", choices->store_directory,
                              sizeof(choices->store_directory), err);
    if (r == 0 && answers->directory[0] != '\0')
        r = setup_prompt_text("Directory for the images", answers->directory,
                              sizeof(answers->directory), err);
    if (r == 0)
        r = revise_tls(choices, err);
    if (r == 0)
        r = revise_login(choices, err);
    if (r == 0)
        choices->uses_node_proxy = ask_for_node_proxy(choices);
    if (r == 0)
        r = revise_optional_text("Daily backup to (- for none)", choices->backup_location,
                                 sizeof(choices->backup_location), err);
    return r;
}
