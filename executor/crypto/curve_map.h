/* map_to_curve of RFC 9380 for curves with a = 0. */
#pragma once

#include "executor/crypto/curve_tables.h"

/* The point of u, on the curve that the map's isogeny leads to. */
void exec_curve_map(const struct exec_gf *f, const struct exec_curve_map *map,
                    struct exec_point *out, const struct exec_el *u);
