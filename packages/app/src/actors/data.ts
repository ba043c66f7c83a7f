/** The actors under the Data supervisor: one loads the samples, one lays out batches. */
import { actor, reply, u32, value } from '@ganglion/actors';
import type { Behaviour, ReplyKind, ScalarKind, ValueKind } from '@ganglion/actors';
import { textOf } from '@ganglion/runtime';

import type { Dataset, DatasetMemory } from '../contract.js';
import type { TrainingDefinition } from '../definition/definition.js';
import { hashDefinition } from '../definition/hash.js';
import { loadDefinition } from '../definition/load-definition.js';
import { recordNetwork } from '../definition/network.js';
import { AppError } from '../errors.js';
import { labelsPerSample, wrongLabel } from '../labels.js';
import { SampleOrder } from '../sample-order.js';
import { fillBatch } from '../store/batch.js';
import { dataMemory } from '../store/data-memory.js';
import type { StoreBlocks } from '../store/memory-plan.js';
import { Store } from '../store/store.js';
import { orFailure } from './failure.js';
import type { Failure } from './failure.js';

/** What both are started with. */
export interface DataArguments {
  /** URL of the training script. */
  readonly module: string;
  readonly blocks: StoreBlocks;
  /** Of the definition that the run was planned for. */
  readonly definitionHash: string;
  /** Elements of samples are indices below it, unless it is Infinity. */
  readonly indexLimit: number;
}

/** What was loaded, or why not. */
export type LoadAnswer = { readonly count: number } | Failure;

/** What the dataset actor is asked. */
export type DatasetMessages = {
  readonly load: ReplyKind<Record<never, never>, ValueKind<LoadAnswer>>;
};

const datasetMessages: DatasetMessages = { load: reply(value<LoadAnswer>()) };

/** Loads the definition's data into the store. Loading again gives the same bytes. */
export const DatasetActor: Behaviour<DatasetMessages, DataArguments> =
  actor(import.meta.url, 'DatasetActor', {
    init: (_self, args: DataArguments) => args,
    messages: datasetMessages,
    receive: {
      load: async (self, message) => {
        const store = Store.attach(self.arenas, self.state.blocks);
        message.reply(await orFailure(() => loadInto(store, self.state)));
      },
    },
  });

async function loadInto(store: Store, args: DataArguments): Promise<LoadAnswer> {
  const { module, indexLimit } = args;
  const { data, loss } = await loadPlanned(args);
  const memory = dataMemory(store);
  memory.labels.fill(-1);
  try {
    await data.load(memory, { module });
  } catch (error) {
    if (error instanceof AppError) throw error;
    throw new AppError('APP_DATA_INVALID', `the data cannot be loaded: ${textOf(error)}`);
  }
  if (indexLimit !== Infinity) requireIndices(data, memory, indexLimit);
  const wrong = wrongLabel(memory.labels, data.classes, loss);
  if (wrong === -1) return { count: data.count };
  const sample = Math.floor(wrong / labelsPerSample(data));
  const message = `sample ${sample} has the label ${memory.labels[wrong]}, it must be from 0 to ` +
    `${data.classes - 1}`;
  throw new AppError('APP_DATA_INVALID', message);
}

/** Else the run would train on what its memory and its hash were not made for. */
async function loadPlanned({ module, definitionHash }: DataArguments): Promise<TrainingDefinition> {
  const definition = await loadDefinition(module);
  if (hashDefinition(definition, recordNetwork(definition)) === definitionHash) return definition;
  const message = `${module} gives another definition on a worker thread: does it read ` +
    'Math.random or process.argv, or was it changed since this process imported it?';
  throw new AppError('APP_DEFINITION_INVALID', message);
}

function requireIndices({ count }: Dataset, { indices }: DatasetMemory, limit: number): void {
  const wrong = indices.findIndex((index) => index < 0 || index >= limit);
  if (wrong === -1) return;
  const sample = Math.floor(wrong / (indices.length / count));
  const message = `sample ${sample} has the index ${indices[wrong]}, it must be from 0 to ` +
    `${limit - 1} for the model's embedding`;
  throw new AppError('APP_DATA_INVALID', message);
}

/** What the loader actor is asked. */
export type LoaderMessages = {
  /** Fills the buffer of a step, counted from 0, and answers the step. */
  readonly batch: ReplyKind<{ readonly step: ScalarKind }, ScalarKind>;
};

const loaderMessages: LoaderMessages = { batch: reply({ step: u32 }, u32) };

/** Lays out the batch of any step; its only state is a permutation that it can make again. */
export const LoaderActor: Behaviour<LoaderMessages, DataArguments> =
  actor(import.meta.url, 'LoaderActor', {
    init: async (self, { module, blocks }: DataArguments) => {
      const { seed, batch, data } = await loadDefinition(module);
      const order = new SampleOrder({ seed, batch, training: data.count - data.heldOut });
      return { store: Store.attach(self.arenas, blocks), order };
    },
    messages: loaderMessages,
    receive: {
      batch: (self, message) => {
        fillBatch(self.state.store, self.state.order, message.step);
        message.reply(message.step);
      },
    },
  });
