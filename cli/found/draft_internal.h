/* Shared by draft.c, which changes a genesis file, and draft_new.c, which begins one. */
#pragma once

#include "cli/found/check.h"
#include "cli/found/draft.h"

/* Write `g` to d->path if it reads back without an unsafe finding; describe it. */
int node_draft_save(const struct node_draft *d, const struct node_genesis *g);
/* Returns the value that a word KEY=VALUE gives this key, or NULL. */
const char *node_draft_word(const struct node_draft *d, const char *key);
