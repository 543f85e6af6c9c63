/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * verdict_types - the judges of the answers, one for each type of probe; verdict.c has the table.
 *
 * Each returns true with the verdict, or false if step `next` has to be asked first. They judge
 * whole answers; a transfer that broke off is judged in verdict.c, alike for all types but for the
 * exceptions there.
 */
#ifndef PROBES_VERDICT_TYPES_H
#define PROBES_VERDICT_TYPES_H

#include "probes/verdict_facts.h"

typedef bool probe_verdict_judge_type(const struct probe_facts *facts,
                                      struct probe_verdict *verdict);

probe_verdict_judge_type probe_verdict_page_harbor;
probe_verdict_judge_type probe_verdict_page_http;
probe_verdict_judge_type probe_verdict_plain_exec;
probe_verdict_judge_type probe_verdict_plain_file;
probe_verdict_judge_type probe_verdict_plain_ping;
probe_verdict_judge_type probe_verdict_plain_redis;
probe_verdict_judge_type probe_verdict_plain_tcp;
probe_verdict_judge_type probe_verdict_registry_judge;
probe_verdict_judge_type probe_verdict_store_minio;
probe_verdict_judge_type probe_verdict_store_s3;

/* For a registry probe that pulls: after its read, after each further step, and on its verdict. */
probe_verdict_judge_type probe_verdict_pull_begin;
probe_verdict_judge_type probe_verdict_pull_judge;
void probe_verdict_pull_name(const struct probe_facts *facts, struct probe_verdict *verdict);

#endif
