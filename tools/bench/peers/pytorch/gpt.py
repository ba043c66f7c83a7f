"""The app's `gpt` in PyTorch: without biases and dropout, its head tied to the tokens' table."""
import math

import torch
from torch.nn import functional


class Norm(torch.nn.Module):
    def __init__(self, size):
        super().__init__()
        self.scale = torch.nn.Parameter(torch.ones(size))

    def forward(self, x):
        return functional.layer_norm(x, self.scale.shape, self.scale)


class Attention(torch.nn.Module):
    def __init__(self, context, heads, size):
        super().__init__()
        self.heads = heads
        self.qkv = torch.nn.Linear(size, 3 * size, bias=False)
        self.out = torch.nn.Linear(size, size, bias=False)
        above = torch.ones(context, context, dtype=torch.bool).triu(1)
        self.register_buffer("above", above, persistent=False)

    def forward(self, x):
        batch, tokens, size = x.shape
        q, k, v = (
            part.view(batch, tokens, self.heads, size // self.heads).transpose(1, 2)
            for part in self.qkv(x).split(size, dim=2)
        )
        if hasattr(functional, "scaled_dot_product_attention"):
            y = functional.scaled_dot_product_attention(q, k, v, is_causal=True)
        else:
            scores = (q @ k.transpose(-2, -1)) * (1 / math.sqrt(size // self.heads))
            y = scores.masked_fill(self.above, -math.inf).softmax(dim=-1) @ v
        return self.out(y.transpose(1, 2).reshape(batch, tokens, size))


class Block(torch.nn.Module):
    def __init__(self, context, heads, size):
        super().__init__()
        self.before = Norm(size)
        self.attention = Attention(context, heads, size)
        self.between = Norm(size)
        self.wide = torch.nn.Linear(size, 4 * size, bias=False)
        self.narrow = torch.nn.Linear(4 * size, size, bias=False)

    def forward(self, x):
        x = x + self.attention(self.before(x))
        return x + self.narrow(functional.gelu(self.wide(self.between(x))))


class Gpt(torch.nn.Module):
    def __init__(self, vocabulary, context, layers, heads, size):
        super().__init__()
        self.table = torch.nn.Embedding(vocabulary, size)
        self.places = torch.nn.Parameter(torch.empty(context, size))
        self.blocks = torch.nn.Sequential(*(Block(context, heads, size) for _ in range(layers)))
        self.last = Norm(size)
        for name, weight in self.named_parameters():
            if not name.endswith("scale"):
                torch.nn.init.normal_(weight, std=0.02)

    def weight_count(self):
        return sum(weight.numel() for weight in self.parameters())

    def forward(self, tokens):
        x = self.blocks(self.table(tokens) + self.places)
        return self.last(x) @ self.table.weight.t()


def loss_of(logits, labels):
    return functional.cross_entropy(logits.flatten(0, 1), labels.reshape(-1))
