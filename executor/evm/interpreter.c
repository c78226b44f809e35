#include "executor/evm/frame.h"
#include "executor/evm/u256_inline.h"

#define INTERPRET exec_interpret
#define UPGRADED 0
#include "executor/evm/interpreter_body.h"
