/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/readiness.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/net/tcp_probe.h"
#include "supervisord/tools/setup/check.h"
#include "supervisord/tools/setup/prompt.h"
#include "supervisord/tools/setup/source/proxy.h"

#define START_OVER "start over with `reghactl reset`"

static int check_same_storage(const struct setup_source *source,
                              const struct setup_adopt_record *record, struct err *err)
{
    struct backup_location recorded, current;
    int r = setup_adopt_record_locate_storage(record, &recorded, err);

    if (r == 0)
        r = setup_source_locate_storage(&source->storage, &current, err);
    if (r == 0 &&
        registry_storage_hash(&recorded.storage) != registry_storage_hash(&current.storage))
        r = err_set(err, ESTALE, "%s now uses %s instead of %s; " START_OVER, source->description,
                    current.name, recorded.name);
    explicit_bzero(&recorded, sizeof(recorded));
    explicit_bzero(&current, sizeof(current));
    return r;
}

int setup_adopt_readiness_check_source(const struct setup_machine *machine,
                                       struct setup_adopt_record *record, struct err *err)
{
    CLEANUP(setup_source_fini) struct setup_source source = {.arena = NULL};
    char digest[DIGEST_TEXT_BYTES];
    struct err ignored_err;
    int r = setup_adopt_record_is_source_running(record, err);

    if (r <= 0)
        return r;
    r = setup_source_find(record->source_name, &source, err);
    if (r == 0)
        r = check_same_storage(&source, record, err);
    if (r < 0)
        return r;
    /* A site that adopt has refused only since the first run changes the digest. */
    (void)setup_proxy_inspect(&source, machine, &ignored_err);
    setup_source_digest_access(&source, digest);
    /* The operator may already have removed the proxy. */
    if (strcmp(digest, record->access_digest) != 0 &&
        (record->stop.manual_steps[0] == '\0' || source.proxy_file))
        return err_set(
            err, ESTALE,
            "the port, TLS or login of %s has changed since the adoption began; " START_OVER,
            source.description);
    if (source.stop.manual_steps[0] == '\0')
        memcpy(source.stop.manual_steps, record->stop.manual_steps,
               sizeof(source.stop.manual_steps));
    record->stop = source.stop;
    return 0;
}

int setup_adopt_readiness_check_users(struct setup_adopt_record *record, struct err *err)
{
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    char digest[DIGEST_TEXT_BYTES];

    if (file_read(record->users_path, ADMIN_SNAPSHOT_FILE_BYTES_MAX, &file, err) < 0)
        return 0;
    digest_compute(file.bytes, file.length_bytes, digest);
    if (strcmp(digest, record->users_digest) == 0)
        return 0;
    fprintf(stderr,
            "\nWarning: %s has changed since the cluster took its users.\n"
            "Before the cutover, make the same changes with `reghactl user`.\n",
            record->users_path);
    memcpy(record->users_digest, digest, sizeof(digest));
    const int r = setup_adopt_record_save(record, err);
    return r < 0 ? r : 1;
}

int setup_adopt_readiness_check_remote_stop(const struct setup_machine *machine,
                                            const struct setup_options *options,
                                            const struct setup_adopt_record *record,
                                            struct err *err)
{
    char host[ADDRESS_TEXT_BYTES];
    struct address address;

    if (record->is_process || !setup_machine_resolve(machine, record->public_name, host) ||
        setup_check_is_local_address(machine, host) ||
        strcmp(host, machine->configured_values.virtual_address) == 0 ||
        address_parse(host, &address) < 0 ||
        tcp_probe_connect(&address, machine->registry.adoption.port) != TCP_PROBE_CONNECTED)
        return 0;
    printf(
        "The old registry still answers at %s. The cluster will lack each push that it accepts from now on.\n",
        host);
    if (setup_prompt_confirm_if_interactive(options, "Is it read-only?", false))
        return 0;
    return err_set(err, EBUSY,
                   "stop the old registry, or confirm on a terminal that it is read-only");
}
