"""PyTorch's side of train/gpt2-124m: model and loss compiled together, bf16 autocast, fused AdamW,
scaled-dot-product attention. Model, batch, optimiser and tokens are those of
suites/train/gpt2-definition.ts. Arguments: steps of a sample, size of the case, device.
"""
import os
import sys
import time

from harness import answer, mix, numpy, torch
from gpt import Gpt, loss_of

STEPS, IS_SMALL, DEVICE = int(sys.argv[1]), sys.argv[2] == "small", sys.argv[3]
SHAPE = (128, 16, 1, 2, 16) if IS_SMALL else (50_304, 1_024, 12, 12, 768)
VOCABULARY, CONTEXT = SHAPE[:2]
BATCH, CYCLE, WARMUP_STEPS = 8, 89, 4


def tokens(count):
    file = os.environ.get("GANGLION_BENCH_TOKENS")
    if file is not None:
        return numpy.fromfile(file, dtype="<u2", count=count)
    index = numpy.arange(count)
    return numpy.where(mix(5, index) % 10 == 0, mix(6, index) % VOCABULARY, index % CYCLE)


def serve():
    torch.manual_seed(1)
    torch.set_num_threads(1)
    stream = torch.from_numpy(tokens(STEPS * BATCH * CONTEXT + 1).astype("int64")).to(DEVICE)
    x, y = (part.clone().view(STEPS, BATCH, CONTEXT) for part in (stream[:-1], stream[1:]))
    model = Gpt(*SHAPE).to(DEVICE)
    assert IS_SMALL or model.weight_count() == 124_373_760
    optimizer = torch.optim.AdamW(model.parameters(), lr=6e-4, weight_decay=0.01, fused=True)
    forward = torch.compile(lambda batch, labels: loss_of(model(batch), labels), fullgraph=True)

    def train(steps):
        """The last loss; reading it waits for the device."""
        for step in range(steps):
            with torch.autocast(DEVICE, dtype=torch.bfloat16):
                loss = forward(x[step], y[step])
            loss.backward()
            optimizer.step()
            optimizer.zero_grad()
        return loss.item()

    first = train(1)
    train(WARMUP_STEPS)
    name = torch.cuda.get_device_name() if DEVICE == "cuda" else DEVICE
    answer({"ready": True, "note": f"PyTorch {torch.__version__}, compiled, {name}"})
    for _ in sys.stdin:
        start, cpu = time.perf_counter(), time.process_time()
        last = train(STEPS)
        answer({"seconds": time.perf_counter() - start, "cpuSeconds": time.process_time() - cpu,
                "completed": STEPS if last < first else 0,
                "check": f"loss {first:.4f} to {last:.6f}", "figures": {"timedSteps": STEPS}})


if torch.__version__ < "2.4":  # compares as a version; fused AdamW on the processor came with 2.4
    answer({"skipped": f"PyTorch is {torch.__version__}: pip install 'torch>=2.4' numpy"})
elif DEVICE == "cuda" and not torch.cuda.is_available():
    answer({"skipped": f"PyTorch {torch.__version__} finds no NVIDIA GPU"})
else:
    serve()
