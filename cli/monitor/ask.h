/* Questions to the running node of a home, over its ops endpoint. */
#pragma once

#include <jansson.h>
#include <stdio.h>

#include "common/http/client.h"
#include "home/options.h"

struct node_ask {
    struct node_http_client client;
    const char *listen; /* of the configuration, which must live on */
    const char *home;
    bool settles;  /* the home has an L1 account and an endpoint */
    char why[480]; /* after a question without an answer: what, and what to do */
};

/* Dials nothing yet.  An exit code, with the complaint written. */
int node_ask_init(struct node_ask *a, const struct node_cli *cli, FILE *err);
void node_ask_reset(struct node_ask *a);
/* The page's text, valid until the next question; NULL: a->why. */
const char *node_ask_page(struct node_ask *a, const char *path, size_t *len);
/* /status, an object the caller releases; NULL: a->why. */
json_t *node_ask_status(struct node_ask *a);
