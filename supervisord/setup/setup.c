/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/setup/setup.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/monotime.h"
#include "supervisord/setup/setup_ask.h"
#include "supervisord/setup/setup_check.h"
#include "supervisord/setup/setup_command.h"
#include "supervisord/setup/setup_here.h"
#include "supervisord/setup/setup_nodes.h"
#include "supervisord/setup/setup_plan.h"
#include "supervisord/setup/setup_store.h"

/* gets the answers that options have not given, from this machine or a person. */

#define QUESTION_BYTES (SETUP_ANSWERS_NODES * 64)

static int give_up(struct err *err)
{
    return err_set(err, ECANCELED, "there was no answer, and nothing was changed");
}

static int ask_nodes(const struct setup_here *here, struct setup_answers *answers, struct err *err)
{
    char words[QUESTION_BYTES];
    int result;

    setup_nodes_format(answers->node_count ? answers : &here->guessed, words, sizeof(words));
    do {
        if (!setup_ask_text("Addresses of all nodes, separated by blanks", words, sizeof(words)))
            return give_up(err);
        result = setup_nodes_parse(words, answers, err);
        if (result == 0)
            result = setup_check_nodes(here, answers, err);
        if (result < 0)
            printf("  %s\n", err->text);
    } while (result < 0);
    return 0;
}

static int ask_address(const struct setup_here *here, struct setup_answers *answers,
                       struct err *err)
{
    int result;

    do {
        if (!setup_ask_text("Address that clients use, a free one of the nodes' network",
                            answers->address, sizeof(answers->address)))
            return give_up(err);
        result = setup_check_address(here, answers, err);
        if (result < 0) {
            printf("  %s\n", err->text);
            answers->address[0] = '\0';
        }
    } while (result < 0);
    return 0;
}

static int ask_keys(struct setup_answers *answers, struct err *err)
{
    const char *fault;
    int result;

    do {
        if (!setup_ask_text("Access key of MinIO", answers->access_key,
                            sizeof(answers->access_key)) ||
            !setup_ask_secret("Its secret key (not shown)", answers->secret_key,
                              sizeof(answers->secret_key)))
            return give_up(err);
        fault = setup_answers_judge_key(answers->access_key);
        if (!fault)
            fault = setup_answers_judge_key(answers->secret_key);
        result =
            fault ? err_set(err, EINVAL, "this key %s", fault) : setup_store_read(answers, err);
        if (result < 0)
            printf("  %s\n", err->text);
    } while (result < 0);
    return result;
}

static int need(const char *what, const char *option, struct err *err)
{
    return err_set(err, EINVAL, "%s is not known: say it with %s", what, option);
}

static int judge_keys(struct setup_answers *answers, struct err *err)
{
    const char *fault;

    if (answers->access_key[0] == '\0')
        return need("the access key of MinIO", "--access-key", err);
    if (answers->secret_key[0] == '\0')
        return need("the secret key of MinIO", "--secret-file", err);
    if ((fault = setup_answers_judge_key(answers->access_key)) != NULL)
        return err_set(err, EINVAL, "the access key of MinIO %s", fault);
    if ((fault = setup_answers_judge_key(answers->secret_key)) != NULL)
        return err_set(err, EINVAL, "the secret key of MinIO %s", fault);
    return setup_store_read(answers, err);
}

static int answer_cluster(const struct setup_here *here, struct setup_answers *answers,
                          bool may_ask, struct err *err)
{
    int result = 0;

    if (answers->node_count == 0 && may_ask)
        result = ask_nodes(here, answers, err);
    else if (answers->node_count == 0 && here->guessed.node_count < 2)
        result = need("which nodes there are", "--nodes", err);
    else if (answers->node_count == 0)
        setup_answers_complete(answers, &here->guessed);
    if (result == 0)
        result = setup_check_nodes(here, answers, err);
    if (result < 0)
        return result;
    if (answers->address[0] == '\0' && may_ask)
        return ask_address(here, answers, err);
    if (answers->address[0] == '\0')
        return need("the address that clients use", "--address", err);
    return setup_check_address(here, answers, err);
}

/*
 * Complete and judge the answers, and see that MinIO takes the keys. `may_ask`: a person is there,
 * and is asked again after a wrong answer. Returns whether the bucket is there, 0 or 1, or a
 * negative errno with the cause.
 */
static int setup_questions_answer(const struct setup_here *here, struct setup_answers *answers,
                                  bool may_ask, struct err *err)
{
    struct setup_answers usual = here->guessed;
    int result;

    usual.node_count = 0; /* a guess about the cluster is asked for */
    setup_answers_complete(answers, &here->configured);
    setup_answers_complete(answers, &usual);
    result = setup_check_rest(here, answers, err);
    if (result == 0)
        result = answer_cluster(here, answers, may_ask, err);
    if (result == 0)
        result = setup_store_find(answers, err);
    if (result < 0)
        return result;
    if (may_ask && answers->secret_key[0] == '\0')
        return ask_keys(answers, err);
    result = judge_keys(answers, err);
    if (result != -EACCES || !may_ask)
        return result;
    printf("  %s\n", err->text);
    return ask_keys(answers, err);
}

/* The steps of the setup. */

#define WORDS_BYTES 32768

/* "No" leaves the file, and the rest goes on. */
static void ask_about_files(const struct setup_here *here, struct setup_plan *plan)
{
    const bool is_active = setup_command_is("is-active", "reghad.service");

    for (enum setup_part part = 0; part < SETUP_PARTS; part++) {
        char question[128];
        snprintf(question, sizeof(question), "Replace %s? y or n", setup_parts_path(part));
        if (plan->parts[part].replace)
            plan->parts[part].write = setup_ask_consent(question);
    }
    setup_plan_choose_reghad(plan, is_active, here->given->is_join);
}

static int change(const struct setup_wish *wish, const struct setup_here *here,
                  const struct setup_answers *answers, struct setup_plan *plan, struct err *err)
{
    puts("\nThis is to be changed on this machine:");
    if (setup_plan_list(plan, here, answers, stdout) == 0) {
        puts("  nothing, all is as it should be");
        return 0;
    }
    if (wish->dry_run)
        return 0;
    if (!wish->yes) {
        putchar('\n');
        ask_about_files(here, plan);
        if (!setup_ask_consent("Make these changes? y or n"))
            return err_set(err, ECANCELED, "nothing was changed");
    }
    putchar('\n');
    return setup_plan_do(plan, answers, stdout, err);
}

static void push_image(const char *url)
{
    const int result = setup_store_push(url);

    if (result < 0)
        puts("It refuses regha/any:latest, an empty image that regha's probe would read: push any "
             "small one\nof that name, or it logs an error for each probe.");
}

/* Until the registry answers under the address, where reghad runs. */
static void wait_for_registry(const struct setup_answers *answers, bool tls, bool push)
{
    const struct timespec pause = {.tv_nsec = 100000000};
    const struct monotime deadline = monotime_add(monotime_now(), 30 * NS_PER_S);
    const bool is_ipv6 = strchr(answers->address, ':') != NULL;
    bool answered = false;
    char url[128];

    if (!setup_command_is("is-active", "reghad.service"))
        return;
    snprintf(url, sizeof(url), is_ipv6 ? "%s://[%s]:%s" : "%s://%s:%s", tls ? "https" : "http",
             answers->address, answers->port);
    while (!answered && !monotime_reached(deadline, monotime_now())) {
        answered = setup_store_answers(url);
        if (!answered)
            (void)nanosleep(&pause, NULL);
    }
    if (!answered) {
        printf("\nThe registry does not answer at %s yet; reghactl show health says why.\n", url);
        return;
    }
    printf("\nThe registry answers at %s.\n", url);
    if (push)
        push_image(url);
}

static int say_what_is_next(const struct setup_here *here, const struct setup_answers *answers,
                            bool tls, struct err *err)
{
    char words[WORDS_BYTES];
    struct strbuf text = strbuf_from(words, sizeof(words));
    const int failed = answers->node_count > 1 ? setup_parts_pack(err) : 0;

    setup_config_copies(answers, setup_check_self(here, answers), SETUP_PARTS_CARRIER,
                        getenv("SUDO_UID") ? "sudo " : "", &text);
    setup_config_clients(answers, tls, &text);
    if (failed == 0)
        printf("\n%s", words);
    return failed;
}

/* A joining node asks nothing: the other one has its answers. */
static int set_up(const struct setup_wish *wish, const struct setup_here *here, struct err *err)
{
    struct setup_answers answers = wish->answers;
    struct setup_plan plan = {.make_bucket = false};
    const bool may_ask = !wish->yes && !wish->join && setup_ask_can();
    int result = setup_questions_answer(here, &answers, may_ask, err);

    if (result < 0)
        return result;
    result = setup_plan_make(here, &answers, result == 1, &plan, err);
    if (result == 0)
        result = change(wish, here, &answers, &plan, err);
    if (result < 0 || wish->dry_run)
        return result;
    const bool tls =
        answers.certificate[0] != '\0' || (here->has_tls && !plan.parts[SETUP_PART_REGISTRY].write);
    wait_for_registry(&answers, tls, plan.push);
    if (!wish->join)
        return say_what_is_next(here, &answers, tls, err);
    if (unlink(wish->join) == 0)
        printf("%s is removed, for it holds secrets.\n", wish->join);
    return 0;
}

static int take_files(struct setup_wish *wish, struct setup_parts *ret_parts, struct err *err)
{
    struct setup_answers *answers = &wish->answers;

    *ret_parts = (struct setup_parts){.is_join = false};
    if (wish->join)
        return setup_parts_unpack(wish->join, ret_parts, err);
    if (!wish->certificate && !wish->private_key)
        return 0;
    if (!wish->certificate || !wish->private_key)
        return err_set(err, EINVAL, "--certificate and --certificate-key need each other");
    snprintf(answers->certificate, sizeof(answers->certificate), "%s", SETUP_CONFIG_CERTIFICATE);
    snprintf(answers->private_key, sizeof(answers->private_key), "%s", SETUP_CONFIG_PRIVATE_KEY);
    return setup_parts_take_pair(wish->certificate, wish->private_key, ret_parts, err);
}

int setup_run(struct setup_wish *wish, struct err *err)
{
    struct setup_parts given;
    struct setup_here here;
    int result = take_files(wish, &given, err);

    if (result == 0)
        result = setup_here_look(&here, &given, err);
    if (result == 0) {
        result = set_up(wish, &here, err);
        setup_here_free(&here);
    }
    setup_parts_free(&given);
    return result;
}
