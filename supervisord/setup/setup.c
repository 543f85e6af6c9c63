/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/setup/setup.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/monotime.h"
#include "supervisord/setup/check.h"
#include "supervisord/setup/command.h"
#include "supervisord/setup/http.h"
#include "supervisord/setup/machine.h"
#include "supervisord/setup/nodes.h"
#include "supervisord/setup/plan.h"
#include "supervisord/setup/prompt.h"

/* Size of the list of node addresses that the user enters. */

#define NODE_LIST_BYTES (SETUP_ANSWERS_NODES_MAX * 64)

static int fail_no_answer(struct err *err)
{
    return err_set(err, ECANCELED, "there was no answer, and nothing was changed");
}

static int prompt_nodes(const struct setup_machine *machine, struct setup_answers *answers,
                        struct err *err)
{
    char node_list[NODE_LIST_BYTES];
    int result;

    setup_nodes_format(answers->node_count ? answers : &machine->guessed_values, node_list,
                       sizeof(node_list));
    do {
        if (!setup_prompt_text("Addresses of all nodes, separated by blanks", node_list,
                               sizeof(node_list)))
            return fail_no_answer(err);
        result = setup_nodes_parse(node_list, answers, err);
        if (result == 0)
            result = setup_check_nodes(machine, answers, err);
        if (result < 0)
            printf("  %s\n", err->text);
    } while (result < 0);
    return 0;
}

static int prompt_virtual_address(const struct setup_machine *machine,
                                  struct setup_answers *answers, struct err *err)
{
    int result;

    do {
        if (!setup_prompt_text("Address that clients use, a free one of the nodes' network",
                               answers->virtual_address, sizeof(answers->virtual_address)))
            return fail_no_answer(err);
        result = setup_check_virtual_address(machine, answers, err);
        if (result < 0) {
            printf("  %s\n", err->text);
            answers->virtual_address[0] = '\0';
        }
    } while (result < 0);
    return 0;
}

static int prompt_s3_credentials(struct setup_answers *answers, struct err *err)
{
    const char *problem;
    int result;

    do {
        if (!setup_prompt_text("Access key of MinIO", answers->access_key,
                               sizeof(answers->access_key)) ||
            !setup_prompt_secret("Its secret key (not shown)", answers->secret_key,
                                 sizeof(answers->secret_key)))
            return fail_no_answer(err);
        problem = setup_answers_validate_s3_key(answers->access_key);
        if (!problem)
            problem = setup_answers_validate_s3_key(answers->secret_key);
        result = problem ? err_set(err, EINVAL, "this key %s", problem)
                         : setup_http_check_bucket_access(answers, err);
        if (result < 0)
            printf("  %s\n", err->text);
    } while (result < 0);
    return result;
}

static int fail_missing_option(const char *description, const char *option, struct err *err)
{
    return err_set(err, EINVAL, "%s is not known: say it with %s", description, option);
}

static int validate_s3_credentials(struct setup_answers *answers, struct err *err)
{
    const char *problem;

    if (answers->access_key[0] == '\0')
        return fail_missing_option("the access key of MinIO", "--access-key", err);
    if (answers->secret_key[0] == '\0')
        return fail_missing_option("the secret key of MinIO", "--secret-file", err);
    if ((problem = setup_answers_validate_s3_key(answers->access_key)) != NULL)
        return err_set(err, EINVAL, "the access key of MinIO %s", problem);
    if ((problem = setup_answers_validate_s3_key(answers->secret_key)) != NULL)
        return err_set(err, EINVAL, "the secret key of MinIO %s", problem);
    return setup_http_check_bucket_access(answers, err);
}

static int collect_nodes_and_address(const struct setup_machine *machine,
                                     struct setup_answers *answers, bool is_interactive,
                                     struct err *err)
{
    int result = 0;

    if (answers->node_count == 0 && is_interactive)
        result = prompt_nodes(machine, answers, err);
    else if (answers->node_count == 0 && machine->guessed_values.node_count < 2)
        result = fail_missing_option("which nodes there are", "--nodes", err);
    else if (answers->node_count == 0)
        setup_answers_fill_missing(answers, &machine->guessed_values);
    if (result == 0)
        result = setup_check_nodes(machine, answers, err);
    if (result < 0)
        return result;
    if (answers->virtual_address[0] == '\0' && is_interactive)
        return prompt_virtual_address(machine, answers, err);
    if (answers->virtual_address[0] == '\0')
        return fail_missing_option("the address that clients use", "--address", err);
    return setup_check_virtual_address(machine, answers, err);
}

/*
 * Completes and validates the setup values, and checks that MinIO accepts the credentials. If
 * `is_interactive`, prompts for missing and invalid values. Returns 1 if the bucket exists, 0 if
 * not, or a negative errno with `err` set.
 */
static int collect_answers(const struct setup_machine *machine, struct setup_answers *answers,
                           bool is_interactive, struct err *err)
{
    struct setup_answers defaults = machine->guessed_values;
    int result;

    /* Do not use the guessed nodes as a silent default; the user should confirm them. */
    defaults.node_count = 0;
    setup_answers_fill_missing(answers, &machine->configured_values);
    setup_answers_fill_missing(answers, &defaults);
    result = setup_check_options(machine, answers, err);
    if (result == 0)
        result = collect_nodes_and_address(machine, answers, is_interactive, err);
    if (result == 0)
        result = setup_http_check_minio_alive(answers, err);
    if (result < 0)
        return result;
    if (is_interactive && answers->secret_key[0] == '\0')
        return prompt_s3_credentials(answers, err);
    result = validate_s3_credentials(answers, err);
    if (result != -EACCES || !is_interactive)
        return result;
    printf("  %s\n", err->text);
    return prompt_s3_credentials(answers, err);
}

/* Size of the final instructions for clients and the other nodes. */

#define INSTRUCTIONS_BYTES 32768

/* Prompts before each file is replaced. "No" keeps that file, and the other changes still apply. */
static void confirm_file_replacements(const struct setup_machine *machine, struct setup_plan *plan)
{
    const bool is_reghad_active = setup_command_check_unit_state("is-active", "reghad.service");

    for (enum setup_file_kind kind = 0; kind < SETUP_FILE_KIND_COUNT; kind++) {
        char prompt[128];
        snprintf(prompt, sizeof(prompt), "Replace %s? y or n", setup_node_files_path(kind));
        if (plan->files[kind].replaces_existing)
            plan->files[kind].must_write = setup_prompt_confirm(prompt);
    }
    setup_plan_choose_reghad_action(plan, is_reghad_active,
                                    machine->supplied_files->is_from_join_file);
}

static int confirm_and_apply(const struct setup_options *options,
                             const struct setup_machine *machine,
                             const struct setup_answers *answers, struct setup_plan *plan,
                             struct err *err)
{
    puts("\nThis is to be changed on this machine:");
    if (setup_plan_print(plan, machine, answers, stdout) == 0) {
        puts("  nothing, all is as it should be");
        return 0;
    }
    if (options->dry_run)
        return 0;
    if (!options->assume_yes) {
        putchar('\n');
        confirm_file_replacements(machine, plan);
        if (!setup_prompt_confirm("Make these changes? y or n"))
            return err_set(err, ECANCELED, "nothing was changed");
    }
    putchar('\n');
    return setup_plan_apply(plan, answers, stdout, err);
}

static void push_probe_image(const char *url)
{
    const int result = setup_http_push_probe_image(url);

    if (result < 0)
        puts("It refuses regha/any:latest, an empty image that regha's probe would read: push any "
             "small one\nof that name, or it logs an error for each probe.");
}

/* If reghad is running, waits up to 30 s for the registry to respond at the virtual address. */
static void wait_for_registry(const struct setup_answers *answers, bool has_tls,
                              bool should_push_image)
{
    const struct timespec poll_interval = {.tv_nsec = 100000000};
    const struct monotime deadline = monotime_add(monotime_now(), 30 * NS_PER_S);
    const bool is_ipv6 = strchr(answers->virtual_address, ':') != NULL;
    bool is_responding = false;
    char url[128];

    if (!setup_command_check_unit_state("is-active", "reghad.service"))
        return;
    snprintf(url, sizeof(url), is_ipv6 ? "%s://[%s]:%s" : "%s://%s:%s", has_tls ? "https" : "http",
             answers->virtual_address, answers->port);
    while (!is_responding && !monotime_is_deadline_reached(deadline, monotime_now())) {
        is_responding = setup_http_is_registry_responding(url);
        if (!is_responding)
            (void)nanosleep(&poll_interval, NULL);
    }
    if (!is_responding) {
        printf("\nThe registry does not answer at %s yet; reghactl show health says why.\n", url);
        return;
    }
    printf("\nThe registry answers at %s.\n", url);
    if (should_push_image)
        push_probe_image(url);
}

static int print_next_steps(const struct setup_machine *machine,
                            const struct setup_answers *answers, bool has_tls, struct err *err)
{
    char instructions[INSTRUCTIONS_BYTES];
    struct strbuf text = strbuf_from_buffer(instructions, sizeof(instructions));
    const int r = answers->node_count > 1 ? setup_node_files_write_join_file(err) : 0;

    setup_config_add_join_instructions(answers, setup_check_find_local_node(machine, answers),
                                       SETUP_NODE_FILES_JOIN_PATH,
                                       getenv("SUDO_UID") ? "sudo " : "", &text);
    setup_config_add_client_instructions(answers, has_tls, &text);
    if (r == 0)
        printf("\n%s", instructions);
    return r;
}

/*
 * Collects the values, applies the changes and prints the next steps. With --join no values are
 * prompted for, because the join file has them all.
 */
static int run_setup(const struct setup_options *options, const struct setup_machine *machine,
                     struct err *err)
{
    struct setup_answers answers = options->answers;
    struct setup_plan plan = {.create_bucket = false};
    const bool is_interactive =
        !options->assume_yes && !options->join_path && setup_prompt_has_terminal();
    int result = collect_answers(machine, &answers, is_interactive, err);

    if (result < 0)
        return result;
    result = setup_plan_build(machine, &answers, result == 1, &plan, err);
    if (result == 0)
        result = confirm_and_apply(options, machine, &answers, &plan, err);
    if (result < 0 || options->dry_run)
        return result;
    const bool has_tls = answers.certificate_path[0] != '\0' ||
                         (machine->has_tls && !plan.files[SETUP_FILE_REGISTRY_CONFIG].must_write);
    wait_for_registry(&answers, has_tls, plan.push_probe_image);
    if (!options->join_path)
        return print_next_steps(machine, &answers, has_tls, err);
    if (unlink(options->join_path) == 0)
        printf("%s is removed, for it holds secrets.\n", options->join_path);
    return 0;
}

static int load_supplied_files(struct setup_options *options, struct setup_node_files *ret_files,
                               struct err *err)
{
    struct setup_answers *answers = &options->answers;

    *ret_files = (struct setup_node_files){.is_from_join_file = false};
    if (options->join_path)
        return setup_node_files_read_join_file(options->join_path, ret_files, err);
    if (!options->certificate_path && !options->private_key_path)
        return 0;
    if (!options->certificate_path || !options->private_key_path)
        return err_set(err, EINVAL, "--certificate and --certificate-key need each other");
    snprintf(answers->certificate_path, sizeof(answers->certificate_path), "%s",
             SETUP_CONFIG_CERTIFICATE_PATH);
    snprintf(answers->private_key_path, sizeof(answers->private_key_path), "%s",
             SETUP_CONFIG_PRIVATE_KEY_PATH);
    return setup_node_files_read_tls_pair(options->certificate_path, options->private_key_path,
                                          ret_files, err);
}

int setup_run(struct setup_options *options, struct err *err)
{
    struct setup_node_files supplied_files;
    struct setup_machine machine;
    int result = load_supplied_files(options, &supplied_files, err);

    if (result == 0)
        result = setup_machine_inspect(&machine, &supplied_files, err);
    if (result == 0) {
        result = run_setup(options, &machine, err);
        setup_machine_free(&machine);
    }
    setup_node_files_free(&supplied_files);
    return result;
}
