using Google.Protobuf;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Projections;

/// <summary>Lets one event change more keys than fit into a transaction, and still count exactly once.</summary>
/// <remarks>
/// The slice first closes the projection's gate, which every commit compares. So the read model stands still, and the
/// handler's reads need no check. Its writes are stored as a plan, and one transaction then commits the offset and the
/// plan's name. Up to there, a failure leaves nothing. From there on, whoever runs the event's slice applies the plan
/// in steps, and then opens the gate.
/// </remarks>
internal sealed class LargeEvents(HeldSlice slice)
{
    /// <summary>The objects of an event take several times its bytes.</summary>
    private const int HeapBytesPerByte = 8;

    private const long BytesMax = 256L << 20;

    /// <summary>As large as a page of the index, so it fits into every store that can have a journal.</summary>
    private const int RowBytes = 28 << 10;

    private const int RowsAtOnce = 32;

    private static readonly long HeapShare = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / HeapBytesPerByte;

    /// <summary>Admits as many large events as the process's heap can hold.</summary>
    private static readonly SemaphoreSlim Memory = new((int)Math.Max(1, HeapShare / BytesMax));

    private static readonly RetryPolicy Polling = new() { PauseMax = TimeSpan.FromMilliseconds(100) };

    private readonly ProjectionRows _rows = slice.Rows;
    private readonly ProjectionKeys _keys = slice.Rows.Keys;

    public static (int Keys, long Bytes) Limits => (KvProjection.EventKeysMax, Math.Min(BytesMax, HeapShare));

    /// <param name="commit">Runs behind the closed gate, and calls <see cref="PlanAsync"/>.</param>
    public async Task RunAsync(EventName large, Func<GateRow, Task> commit)
    {
        for (var isClosed = false; !isClosed;)
        {
            await SettleAsync().ConfigureAwait(false);
            await Memory.WaitAsync(slice.Stop).ConfigureAwait(false);
            try
            {
                var gate = new GateRow { Event = large, Token = NewNumber() };
                isClosed = await _rows.Store.CommitAsync(
                    [_rows.Unchanged(slice.Stored), StoreCalls.Unchanged(_keys.Gate, null)],
                    [new Put(_keys.Gate, gate.ToByteArray())]).ConfigureAwait(false);
                await (isClosed ? commit(gate) : _rows.CheckUnchangedAsync(slice.Stored)).ConfigureAwait(false);
            }
            finally
            {
                Memory.Release();
            }
        }
    }

    /// <summary>Moves the read model's writes from a transaction into a plan, which its commit makes binding. Reminders
    /// stay in the transaction, because their queues change them too.</summary>
    public async Task PlanAsync(KvTransaction transaction, GateRow gate)
    {
        var writes = transaction.TakeWrites(key => slice.NameInModel(key) is not null);
        transaction.LargeLimits = null;
        using var bytes = new MemoryStream();
        foreach (var write in writes)
        {
            PlannedOf(write).WriteDelimitedTo(bytes);
        }

        // Each attempt has a plan of its own, so that no late row of an earlier one gets into it.
        var planned = new GateRow(gate) { Plan = NewNumber(), Writes = writes.Count };
        var content = bytes.GetBuffer().AsMemory(0, (int)bytes.Length);
        var rows = Enumerable.Range(0, (content.Length + RowBytes - 1) / RowBytes).Select(number => new Put(
            _keys.Plan(planned.Plan)[number],
            content[(number * RowBytes)..Math.Min((number + 1) * RowBytes, content.Length)]));
        foreach (var some in rows.Chunk(RowsAtOnce))
        {
            _ = await TryCommitAsync(gate, some).ConfigureAwait(false) ? 0 : throw new JobTakenOverException();
        }

        transaction.Write(_keys.Gate, planned.ToByteArray());
    }

    /// <summary>Completes when the gate is open. If it was closed for an event of this slice, this call applies the
    /// rest of its plan, or discards a plan that was never committed.</summary>
    /// <exception cref="RefusedPlanException">The store has refused one of the plan's writes.</exception>
    public async Task SettleAsync()
    {
        var polls = new RetryLoop(Polling);
        while (await _rows.ReadGateAsync().ConfigureAwait(false) is { } gate)
        {
            await _rows.CheckUnchangedAsync(slice.Stored).ConfigureAwait(false);
            await (ProjectionKeys.SliceOf(gate.Event.PersistenceId, slice.Stored.Row.Slices) != slice.Number
                ? polls.PauseAsync(null, slice.Stop)
                : gate.Applied < gate.Writes ? ApplyAsync(gate) : OpenAsync(gate)).ConfigureAwait(false);
        }
    }

    private static long NewNumber() => Random.Shared.NextInt64(1, long.MaxValue);

    /// <exception cref="KvException">No store would take this write.</exception>
    private static PlannedWrite PlannedOf(KvWrite write)
    {
        var put = write as Put;
        var reason = put?.Value.Length > StoreLimits.ValueBytesCeiling ? RejectReason.ValueBounds
            : put?.ExpiresAfter is { } time && !ExpiryBounds.Hold(time) ? RejectReason.ExpiryBounds
            : (RejectReason?)null;
        return reason is not null
            ? throw KvFailures.Of($"The put of '{TextKeys.Excerpt(write.Key)}'", Rejections.Of(reason.Value))
            : new()
            {
                Key = UnsafeByteOperations.UnsafeWrap(write.Key.Memory),
                Value = UnsafeByteOperations.UnsafeWrap(put?.Value ?? default),
                IsDeletion = put is null,
                ExpiresAfter = put?.ExpiresAfter?.Ticks ?? 0,
            };
    }

    private static IEnumerable<KvWrite> WritesIn(MemoryStream plan)
    {
        while (plan.Position < plan.Length)
        {
            var one = PlannedWrite.Parser.ParseDelimitedFrom(plan);
            yield return one.IsDeletion
                ? new Delete(Key.Of(one.Key.Memory))
                : new Put(Key.Of(one.Key.Memory), one.Value.Memory)
                {
                    ExpiresAfter = one.ExpiresAfter == 0 ? null : TimeSpan.FromTicks(one.ExpiresAfter),
                };
        }
    }

    private async Task ApplyAsync(GateRow gate)
    {
        await Memory.WaitAsync(slice.Stop).ConfigureAwait(false);
        try
        {
            using var plan = new MemoryStream();
            var scan = new Scan(_keys.Plan(gate.Plan).All) { Limit = RowsAtOnce };
            await foreach (var row in _rows.Store.PagesAsync(scan).SelectMany(rows => rows).ConfigureAwait(false))
            {
                plan.Write(row.Value.Span);
            }

            // Another member may have finished the plan, and deleted some of its rows.
            _ = gate.Equals(await _rows.ReadGateAsync().ConfigureAwait(false)) ? 0 : throw new JobTakenOverException();
            plan.Position = 0;
            await ModelSteps.RunAsync(
                WritesIn(plan).Skip(gate.Applied).ToAsyncEnumerable(),
                write => write.Key.Span.Length + ((write as Put)?.Value.Length ?? 0),
                async step => gate = await StepAsync(gate, step).ConfigureAwait(false),
                slice.Stop).ConfigureAwait(false);
            _ = gate.Applied == gate.Writes ? 0 : throw new KvPersistenceException(
                $"{HangWatch.Describe(gate.Event)} has lost some of its stored writes. Delete the projection with its "
                + "read model, and start it again.");
        }
        finally
        {
            Memory.Release();
        }
    }

    /// <returns>The gate after the step.</returns>
    private async Task<GateRow> StepAsync(GateRow gate, List<KvWrite> step)
    {
        var next = new GateRow(gate) { Applied = gate.Applied + step.Count };
        try
        {
            // The hidden model goes first. Otherwise a copy of its old value could follow the new one.
            var isMirrored = slice.Stored.Row.IsCopying;
            await WriteAsync(source: null, isMirrored ? gate : next).ConfigureAwait(false);
            await (isMirrored ? WriteAsync(slice.Hidden, next) : Task.CompletedTask).ConfigureAwait(false);
        }
        catch (KvRejectedException refusal) when (step.Count == 1)
        {
            _ = await new SkippedEvents(_rows).IsLeftOutAsync(slice.Stored, gate.Event.Offset).ConfigureAwait(false)
                ? await TryCommitAsync(gate, [new Put(_keys.Gate, next.ToByteArray())]).ConfigureAwait(false)
                : throw new RefusedPlanException(gate.Event, refusal);
        }

        return next;

        Task WriteAsync(HiddenModel? source, GateRow after) => _rows.TransactAsync(slice.Stored, async transaction =>
        {
            var read = ProjectionRows.GateIn(await transaction.ReadAsync(_keys.Gate).ConfigureAwait(false));
            _ = gate.Equals(read) ? 0 : throw new JobTakenOverException();
            await new DecidedWrites(transaction.Store, source, slice.Stop).WriteAsync(transaction, step)
                .ConfigureAwait(false);
            transaction.Write(_keys.Gate, after.ToByteArray());
        });
    }

    private async Task OpenAsync(GateRow gate)
    {
        // The token goes first, so that its earlier holder can no longer commit a plan whose rows are being deleted.
        var spent = new GateRow(gate) { Token = 0 };
        var plans = _rows.Store.PagesAsync(new Scan(_keys.Plans) { Content = ScanContent.Keys, Limit = RowsAtOnce });
        KvRequest[] signal = _keys.IsOfRebuild ? [] : [new Put(_keys.Signal(slice.Number), default)];
        _ = await TryCommitAsync(gate, [new Put(_keys.Gate, spent.ToByteArray()), .. signal]).ConfigureAwait(false)
            && await plans.AllAsync(async (rows, _) =>
                await TryCommitAsync(spent, rows.Select(row => new Delete(row.Key))).ConfigureAwait(false))
                .ConfigureAwait(false)
            && await TryCommitAsync(spent, [new Delete(_keys.Gate)]).ConfigureAwait(false);
    }

    private Task<bool> TryCommitAsync(GateRow gate, IEnumerable<KvRequest> writes) => _rows.Store.CommitAsync(
        [_rows.Unchanged(slice.Stored), new(_keys.Gate, new IfValue(gate.ToByteArray()))], writes);
}

/// <summary>The store does not take one of the writes of a large event, for example because of its own limits.
/// </summary>
internal sealed class RefusedPlanException(EventName large, KvException refusal) : Exception(
    $"{HangWatch.Describe(large)} is partly applied. Skip it to go on without its refused writes. {refusal.Message}",
    refusal)
{
    public EventName Event => large;
}
