"""PyTorch's side of train/chargpt. Model, batch, optimiser and data are those of
suites/train/chargpt.ts: a GPT without biases and dropout, its head tied to the tokens' table.
"""
import sys

import harness
from harness import mix, numpy, torch
from gpt import Gpt, loss_of

VOCABULARY, BATCH = 89, 12
IS_SMALL = sys.argv[4] == "small"
CONTEXT, LAYERS, HEADS, SIZE = (16, 1, 2, 32) if IS_SMALL else (64, 4, 4, 128)


def dataset(rows):
    index = numpy.arange(rows * CONTEXT + 1)
    is_drawn = mix(5, index) % numpy.uint32(10) == 0
    tokens = numpy.where(is_drawn, mix(6, index) % numpy.uint32(VOCABULARY), 3 * index % VOCABULARY)
    tokens = torch.from_numpy(tokens.astype("int64"))
    return tokens[:-1].reshape(rows, CONTEXT), tokens[1:].reshape(rows, CONTEXT)


def model():
    made = Gpt(VOCABULARY, CONTEXT, LAYERS, HEADS, SIZE)
    assert IS_SMALL or made.weight_count() == 807_168
    return made


harness.serve(dataset, model, loss_of, BATCH, warmup=5)
