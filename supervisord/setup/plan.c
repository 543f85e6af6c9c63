/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/setup/plan.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/os/privileges.h"
#include "base/os/process.h"
#include "supervisord/setup/command.h"
#include "supervisord/setup/file.h"
#include "supervisord/setup/http.h"

#define REGISTRY_UNIT "docker-registry.service"
#define REGHAD_UNIT   "reghad.service"

static int validate_registry_config(const struct setup_machine *machine, const char *yaml,
                                    struct err *err)
{
    struct registry_config_info info;

    if (!machine->supplied_files->contents[SETUP_FILE_REGISTRY_CONFIG])
        return registry_yaml_parse(yaml, strlen(yaml), &info, err);
    /*
     * A config.yml from another node may depend on an environment file that is not on this machine
     * yet.
     */
    const int r = host_parse_registry_config(&machine->registry_params, yaml, &info, NULL, err);
    return r < 0 && r != -EACCES ? r : 0;
}

/*
 * Returns true if setup would generate a file although the registry's environment variables
 * override its storage settings. A generated regha.conf would drop those variables, and a generated
 * config.yml would be overridden by them.
 */
static bool conflicts_with_registry_env(const struct setup_machine *machine,
                                        const struct setup_plan *plan)
{
    const bool writes_regha_config = plan->files[SETUP_FILE_REGHA_CONFIG].must_write &&
                                     !machine->supplied_files->contents[SETUP_FILE_REGHA_CONFIG];
    const bool writes_registry_config =
        plan->files[SETUP_FILE_REGISTRY_CONFIG].must_write &&
        !machine->supplied_files->contents[SETUP_FILE_REGISTRY_CONFIG];

    return machine->has_storage_env_overrides && (writes_regha_config || writes_registry_config);
}

/* Validates regha.conf and config.yml with the code that reghad uses to read them. */
static int validate_config_files(const struct setup_machine *machine, const struct setup_plan *plan,
                                 struct err *err)
{
    const char *const registry = plan->files[SETUP_FILE_REGISTRY_CONFIG].text;
    char *errors = NULL;
    size_t errors_bytes = 0;
    FILE *out = open_memstream(&errors, &errors_bytes);

    if (!out)
        return err_set(err, ENOMEM, "no memory");
    settings_validate_text(plan->files[SETUP_FILE_REGHA_CONFIG].text, &machine->host_ops, out);
    fclose(out);
    const int result = errors_bytes > 0
                           ? err_set(err, EINVAL, "reghad would refuse these answers: %.*s",
                                     (int)strcspn(errors, "\n"), errors)
                           : validate_registry_config(machine, registry, err);
    free(errors);
    return result;
}

static void add_file_to_plan(struct setup_plan *plan, enum setup_file_kind kind, const char *text,
                             bool is_up_to_date)
{
    const bool file_exists = setup_node_files_exists(kind);

    plan->files[kind] =
        (struct setup_plan_file){.text = text,
                                 .must_write = !is_up_to_date,
                                 .replaces_existing = !is_up_to_date && file_exists};
}

/*
 * Decides which files to write. A file that the user supplied is written as is; the others are
 * generated from the setup values.
 */
static void add_files_to_plan(const struct setup_machine *machine,
                              const struct setup_answers *answers, struct setup_plan *plan)
{
    struct strbuf registry_text =
        strbuf_from_buffer(plan->registry_config, sizeof(plan->registry_config));
    struct strbuf regha_text = strbuf_from_buffer(plan->regha_config, sizeof(plan->regha_config));

    setup_config_format_registry_yaml(answers, &registry_text);
    setup_config_format_regha_conf(answers, &regha_text);
    /*
     * An existing file is not rewritten if it already has the values that setup would write, even
     * if it contains other settings too.
     */
    add_file_to_plan(plan, SETUP_FILE_REGISTRY_CONFIG, plan->registry_config,
                     setup_answers_have_same_registry_config(answers, &machine->configured_values));
    add_file_to_plan(plan, SETUP_FILE_REGHA_CONFIG, plan->regha_config,
                     setup_answers_have_same_regha_config(answers, &machine->configured_values));
    for (enum setup_file_kind kind = 0; kind < SETUP_FILE_KIND_COUNT; kind++) {
        const char *const supplied_text = machine->supplied_files->contents[kind];
        if (supplied_text)
            add_file_to_plan(plan, kind, supplied_text,
                             setup_node_files_has_content(kind, supplied_text));
    }
}

void setup_plan_choose_reghad_action(struct setup_plan *plan, bool is_reghad_active,
                                     bool uses_join_file)
{
    const bool has_registry_changes = plan->files[SETUP_FILE_REGISTRY_CONFIG].must_write ||
                                      plan->files[SETUP_FILE_CERTIFICATE].must_write ||
                                      plan->files[SETUP_FILE_PRIVATE_KEY].must_write;

    plan->reghad_systemctl_verb = NULL;
    if (!is_reghad_active)
        plan->reghad_systemctl_verb = setup_command_has_systemd() ? "enable --now" : NULL;
    /* reghad reads the cluster key only at startup. Restarting reghad causes no failover. */
    else if (plan->create_cluster_key || plan->files[SETUP_FILE_CLUSTER_KEY].must_write)
        plan->reghad_systemctl_verb = "restart";
    else if (has_registry_changes || plan->files[SETUP_FILE_REGHA_CONFIG].must_write)
        plan->reghad_systemctl_verb = "reload";
    plan->publish_registry_config = is_reghad_active && has_registry_changes && !uses_join_file;
}

int setup_plan_build(const struct setup_machine *machine, const struct setup_answers *answers,
                     bool has_bucket, struct setup_plan *ret_plan, struct err *err)
{
    const bool is_reghad_active = setup_command_check_unit_state("is-active", REGHAD_UNIT);

    add_files_to_plan(machine, answers, ret_plan);
    ret_plan->create_bucket = !has_bucket;
    ret_plan->create_cluster_key = !setup_node_files_exists(SETUP_FILE_CLUSTER_KEY) &&
                                   !machine->supplied_files->is_from_join_file;
    ret_plan->disable_registry_unit = setup_command_check_unit_state("is-enabled", REGISTRY_UNIT) ||
                                      setup_command_check_unit_state("is-active", REGISTRY_UNIT);
    ret_plan->push_probe_image = ret_plan->create_bucket || !is_reghad_active;
    setup_plan_choose_reghad_action(ret_plan, is_reghad_active,
                                    machine->supplied_files->is_from_join_file);
    if (conflicts_with_registry_env(machine, ret_plan))
        return err_set(err, ENOTSUP,
                       "the registry gets storage settings from environment or environment_file in "
                       "regha.conf, which setup does not write: edit the files by hand");
    return validate_config_files(machine, ret_plan, err);
}

static size_t print_planned_files(const struct setup_plan *plan, FILE *out)
{
    static const char *const descriptions[SETUP_FILE_KIND_COUNT] = {
        [SETUP_FILE_CERTIFICATE] = "the registry's certificate",
        [SETUP_FILE_PRIVATE_KEY] = "its private key",
        [SETUP_FILE_REGISTRY_CONFIG] = "the registry's configuration, with MinIO's secret",
        [SETUP_FILE_REGHA_CONFIG] = "the nodes and the address",
        [SETUP_FILE_CLUSTER_KEY] = "the secret that the nodes share",
    };
    size_t count = 0;

    for (enum setup_file_kind kind = 0; kind < SETUP_FILE_KIND_COUNT; kind++) {
        const struct setup_plan_file *entry = &plan->files[kind];
        if (!entry->must_write)
            continue;
        count++;
        fprintf(out, "  %s %s, %s%s\n", entry->replaces_existing ? "replace" : "write",
                setup_node_files_path(kind), descriptions[kind],
                entry->replaces_existing ? "; a copy of what is there now stays beside it" : "");
    }
    return count;
}

size_t setup_plan_print(const struct setup_plan *plan, const struct setup_machine *machine,
                        const struct setup_answers *answers, FILE *out)
{
    const bool writes_registry_config = plan->files[SETUP_FILE_REGISTRY_CONFIG].must_write;

    if (plan->create_bucket)
        fprintf(out, "  make the bucket %s in MinIO at %s\n", answers->bucket, answers->minio_url);
    if (plan->create_bucket || writes_registry_config)
        fprintf(out, "  write a small object to the bucket %s, and remove it again, as a test\n",
                answers->bucket);
    if (plan->create_cluster_key)
        fprintf(out, "  make " SETUP_CONFIG_CLUSTER_KEY_PATH ", the secret that the nodes share\n");
    const size_t file_count = print_planned_files(plan, out);
    if (writes_registry_config && machine->has_local_images)
        fprintf(out,
                "    images that are in a folder of this machine are not served from then on\n");
    if (plan->disable_registry_unit)
        fprintf(out, "  systemctl disable --now " REGISTRY_UNIT
                     ": regha starts the registry from now on\n");
    if (plan->reghad_systemctl_verb)
        fprintf(out, "  systemctl %s " REGHAD_UNIT "\n", plan->reghad_systemctl_verb);
    if (plan->publish_registry_config)
        fprintf(
            out,
            "  reghactl bundle publish: the nodes agree on the registry's configuration, and it "
            "is restarted, once\n");
    if (plan->push_probe_image)
        fprintf(out, "  push regha/any:latest, an empty image for regha's probe, where it is "
                     "missing\n");
    return file_count + plan->create_bucket + plan->create_cluster_key +
           plan->disable_registry_unit + (plan->reghad_systemctl_verb != NULL) +
           plan->publish_registry_config;
}

/*
 * Returns the path, owner and mode for a file. The registry's files are readable by its group, and
 * the cluster key is owned by reghad's user.
 */
static struct setup_file build_setup_file(enum setup_file_kind kind, const char *text)
{
    struct setup_file file = {.path = setup_node_files_path(kind),
                              .text = text,
                              .mode = kind == SETUP_FILE_REGHA_CONFIG ? 0644 : 0600,
                              .owner = geteuid(),
                              .group = getegid()};
    struct err ignored_err;
    uid_t uid;
    gid_t gid;

    if (kind == SETUP_FILE_CLUSTER_KEY) {
        (void)privileges_lookup_user(PROCESS_REGHAD_USER, &file.owner, &file.group, &ignored_err);
    } else if (kind != SETUP_FILE_REGHA_CONFIG &&
               (privileges_lookup_user("docker-registry", &uid, &gid, &ignored_err) == 0 ||
                privileges_lookup_user("registry", &uid, &gid, &ignored_err) == 0)) {
        file.group = gid;
        file.mode = 0640;
    }
    return file;
}

static int write_file(const struct setup_file *file, FILE *out, struct err *err)
{
    char backup_path[PATH_MAX];
    const int r = setup_file_write(file, backup_path, err);

    if (r < 0)
        return r;
    fprintf(out, "  wrote %s\n", file->path);
    if (backup_path[0] != '\0')
        fprintf(out, "    the former one is kept as %s\n", backup_path);
    return 0;
}

static int apply_storage_changes(const struct setup_plan *plan, const struct setup_answers *answers,
                                 FILE *out, struct err *err)
{
    int result = plan->create_bucket ? setup_http_create_bucket(answers, err) : 0;

    if (result < 0 || !(plan->create_bucket || plan->files[SETUP_FILE_REGISTRY_CONFIG].must_write))
        return result;
    result = setup_http_check_bucket_writable(answers, err);
    if (result == 0)
        fprintf(out, "  MinIO keeps and removes what is written to the bucket %s\n",
                answers->bucket);
    return result;
}

static int apply_file_changes(const struct setup_plan *plan, FILE *out, struct err *err)
{
    int result = 0;

    for (enum setup_file_kind kind = 0; result == 0 && kind < SETUP_FILE_KIND_COUNT; kind++) {
        const struct setup_file file = build_setup_file(kind, plan->files[kind].text);
        if (plan->files[kind].must_write)
            result = write_file(&file, out, err);
    }
    if (result == 0 && plan->create_cluster_key)
        result = setup_command_run_reghactl("key create " SETUP_CONFIG_CLUSTER_KEY_PATH, err);
    if (result == 0 && plan->create_cluster_key)
        fprintf(out, "  made " SETUP_CONFIG_CLUSTER_KEY_PATH "\n");
    return result;
}

int setup_plan_apply(const struct setup_plan *plan, const struct setup_answers *answers, FILE *out,
                     struct err *err)
{
    int result = apply_storage_changes(plan, answers, out, err);

    if (result == 0)
        result = apply_file_changes(plan, out, err);
    if (result == 0 && plan->disable_registry_unit)
        result = setup_command_run_systemctl("disable --now", REGISTRY_UNIT, err);
    if (result == 0 && plan->reghad_systemctl_verb)
        result = setup_command_run_systemctl(plan->reghad_systemctl_verb, REGHAD_UNIT, err);
    if (result == 0 && plan->publish_registry_config)
        result = setup_command_run_reghactl("bundle publish", err);
    return result;
}
