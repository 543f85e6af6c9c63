/* SPDX-License-Identifier: GPL-2.0-or-later */
/* task - the working state of one command, and the sequence that most steps have in common. */
#ifndef SUPERVISORD_SETUP_JOBS_TASK_H
#define SUPERVISORD_SETUP_JOBS_TASK_H

#include "supervisord/tools/admin/call.h"
#include "supervisord/tools/setup/facts/machine.h"
#include "supervisord/tools/setup/model/options.h"
#include "supervisord/tools/setup/report/closing.h"

struct setup_task {
    const struct setup_options *options;
    struct admin_call *call;
    struct setup_choices choices;
    struct json_object *draft;     /* The saved answers, into which `choices` may point; or NULL. */
    struct setup_closing *closing; /* Unless NULL, receives the result of the last step. */
    bool has_executed;             /* A plan was confirmed, and has begun. */
    bool has_machine;
    struct setup_machine machine;
};

/* Sets `machine`. Call it before the first step, and again after a step that has changed files. */
int setup_task_inspect(struct setup_task *task, const struct admin_join *join, struct err *err);

/* Completes the choices, lists the changes, makes them after confirmation, and prints a summary. */
int setup_task_run(struct setup_task *task, enum setup_step step, struct err *err);

void setup_task_fini(struct setup_task *task);

#endif
