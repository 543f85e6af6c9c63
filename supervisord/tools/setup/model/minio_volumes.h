/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * minio_volumes - finds the hosts of a distributed MinIO in its environment file.
 *
 * Pure: no I/O, clock or global state. Sources: systemd.exec(5), EnvironmentFile=, and MinIO's
 * expansion notation, in which "http://10.0.0.{11...14}:9000/d{1...4}" stands for four hosts.
 */
#ifndef SUPERVISORD_SETUP_MODEL_MINIO_VOLUMES_H
#define SUPERVISORD_SETUP_MODEL_MINIO_VOLUMES_H

#include "base/net/url.h"
#include "supervisord/tools/setup/model/answers.h"

struct setup_minio_volumes {
    size_t host_count; /* 0 if MINIO_VOLUMES is missing or names only local directories. */
    char hosts[SETUP_ANSWERS_NODES_MAX][URL_HOST_BYTES]; /* Names or addresses, each once. */
    struct url first_url;
};

/* Parses the content of the environment file. Returns NULL, or why the hosts are unknown. */
const char *setup_minio_volumes_parse(const char *text, struct setup_minio_volumes *ret_volumes);

#endif
