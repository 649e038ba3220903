using ShardedKv.Engine.Store;
using ShardedKv.Raft;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.Memory;

namespace ShardedKv.Storage.Stores;

/// <summary>The memtables between the writer and the flusher: freezes the active one by size, age or demand, hands out the frozen ones
/// oldest first, and makes the writer wait when too many are frozen.</summary>
internal sealed class MemtableQueue
{
    private readonly object gate = new();
    private readonly string path;
    private readonly OrderedStoreOptions options;
    private readonly FlushRules rules;
    private readonly FlushWaiters waiting = new();
    private readonly StoreMemory memory;
    private readonly MemtableAccount account;
    private StoreState state;
    private StoreException? failure;
    private long activeSince;
    private long runAddedAt;
    private bool flushAsked;
    private bool trimAsked;
    private bool tidyAsked;
    private bool savesSpace;
    private bool closing;

    // Null until the flusher has begun.
    private FlusherThread? flusher;

    // Set without allocating, in case there is not even memory to record the failure.
    private bool isTorn;

    public MemtableQueue(string path, OrderedStoreOptions options, StoreMemory memory, BaseView view)
    {
        this.path = path;
        this.options = options;
        this.memory = memory;
        rules = new FlushRules(options);
        account = memory.Enter(AskForFlush, Ask(() => trimAsked = true), Ask(ReleaseKept));
        state = new StoreState([new Memtable(view.Applied)], view, new ViewCache(memory));
    }

    public StoreState State => Volatile.Read(ref state);

    public StoreException? Failure => Volatile.Read(ref failure);

    public bool IsClosing => Volatile.Read(ref closing);

    /// <summary>As in <see cref="ReplicaStore.SaveSpace"/>.</summary>
    public bool SavesSpace => Volatile.Read(ref savesSpace);

    public Action AskForFlush => Ask(() => flushAsked = true);

    public Action AskToTidy => Ask(() => tidyAsked = true);

    private bool IsIdle =>
        state is { FrozenCount: 0, Active.IsEmpty: true } && !closing && !trimAsked && !tidyAsked && failure is null;

    /// <summary>Starts the flusher's thread, now and whenever there is work after it has parked.</summary>
    public void Begin(FlusherThread thread)
    {
        lock (gate)
        {
            flusher = thread;
            Wake();
        }
    }

    public void SaveSpace(bool isOn)
    {
        lock (gate)
        {
            if (isOn != savesSpace)
            {
                tidyAsked |= isOn;
                Volatile.Write(ref savesSpace, isOn);
                Wake();
            }
        }
    }

    /// <summary>The shards' sizes with all that was written; null if the engine does not keep them.</summary>
    public ShardTotals? Sizes()
    {
        lock (gate)
        {
            var sizes = state.View.Sizes;
            for (var i = state.Tables.Length - 1; i >= 0; i--)
            {
                sizes = sizes?.After(state.Tables[i], out _);
            }

            return sizes;
        }
    }

    /// <summary>Adds to the active table. Blocks while it is full and <see cref="OrderedStoreOptions.FrozenMax"/> tables wait, or while the
    /// node's memtables are at their bound.</summary>
    public void Add(StoreBatch batch)
    {
        memory.WaitForRoom(() => failure is not null || closing, () => options.Probe?.Invoke(FlushStep.WriterWaits));
        lock (gate)
        {
            ThrowIfStopped();
            var applied = state.Active.Applied;
            if (batch.Applied.Index <= applied.Index || batch.Applied.Term < applied.Term)
            {
                throw new ArgumentException($"a batch at {batch.Applied} does not follow {applied}", nameof(batch));
            }

            if (!batch.Runs.IsEmpty)
            {
                batch.DissolveRuns(IsUnfit);
            }

            while (rules.NeedsNewTable(state, batch) && !TryFreeze())
            {
                options.Probe?.Invoke(FlushStep.WriterWaits);
                Monitor.Wait(gate);
                ThrowIfStopped();
            }

            if (state.Active.IsEmpty || batch.DeletedRanges.Count > 0)
            {
                activeSince = state.Active.IsEmpty ? Environment.TickCount64 : activeSince;
                Wake();
            }

            if (!batch.Runs.IsEmpty)
            {
                runAddedAt = Environment.TickCount64;
                Wake();
            }

            var before = state.Active.Bytes;
            AddWhole(batch);
            account.Added(state.Active.Bytes - before);
            if (rules.FreezesAfterWrite(state))
            {
                TryFreeze();
            }
        }

        memory.FlushLargestWhenDue();
    }

    /// <summary>Waits for <see cref="OrderedStoreOptions.FlusherIdleMax"/>, in case the flusher gets something to do.
    /// </summary>
    /// <returns>True if the flusher's thread is to end.</returns>
    public bool TryPark()
    {
        lock (gate)
        {
            while (IsIdle && Monitor.Wait(gate, options.FlusherIdleMax))
            {
            }

            if (IsIdle)
            {
                flusher?.Park();
            }

            return IsIdle;
        }
    }

    /// <summary>The oldest frozen table, frozen first when size, age or somebody asks for it.</summary>
    /// <param name="pause">Blocks at most so long for one, or until the store's caches are to be trimmed.</param>
    /// <param name="table">Null when there is none and something else can be done.</param>
    /// <returns>False when closed and everything is flushed, or failed for good.</returns>
    public bool TryTakeNext(TimeSpan pause, out Memtable? table)
    {
        var until = pause == Timeout.InfiniteTimeSpan
            ? long.MaxValue
            : Environment.TickCount64 + (long)Math.Ceiling(pause.TotalMilliseconds);
        lock (gate)
        {
            table = null;
            while (true)
            {
                if (isTorn || failure is { Failure: not StoreFailure.DiskFull })
                {
                    return false;
                }

                if (state.FrozenCount > 0)
                {
                    table = state.Oldest;
                    return true;
                }

                var age = state.Active.IsEmpty ? 0 : Environment.TickCount64 - activeSince;
                var sinceRun = Environment.TickCount64 - runAddedAt;
                var left = Math.Min(
                    (long)rules.AgeMax(state, savesSpace).TotalMilliseconds - age,
                    rules.WaitForRuns(state) is { } wait ? (long)wait.TotalMilliseconds - sinceRun : long.MaxValue);
                if (!state.Active.IsEmpty
                    && (flushAsked || closing || failure is not null || left <= 0 || rules.IsWorthFlushing(state)))
                {
                    TryFreeze();
                    continue;
                }

                if (closing)
                {
                    return false;
                }

                var paused = until - Environment.TickCount64;
                if (paused <= 0 || trimAsked || tidyAsked || failure is not null)
                {
                    // A trim goes first, and must not use up the wish to tidy.
                    tidyAsked &= trimAsked;
                    return true;
                }

                Monitor.Wait(gate, (int)Math.Min(Math.Min(paused, state.Active.IsEmpty ? paused : left), int.MaxValue));
            }
        }
    }

    /// <summary>Whether the caches are to be trimmed; asked once.</summary>
    public bool TakeTrim()
    {
        lock (gate)
        {
            var asked = trimAsked;
            trimAsked = false;
            return asked;
        }
    }

    /// <summary>Blocks for a while after <see cref="StoreFailure.DiskFull"/>.</summary>
    /// <returns>False when there is no use in trying again: closed, or failed for good meanwhile.</returns>
    public bool WaitForRetry(TimeSpan pause)
    {
        var until = Environment.TickCount64 + (long)pause.TotalMilliseconds;
        lock (gate)
        {
            while (!closing && failure is { Failure: StoreFailure.DiskFull } && until - Environment.TickCount64 is > 0 and var left)
            {
                Monitor.Wait(gate, TimeSpan.FromMilliseconds(left));
            }

            return !closing && failure is { Failure: StoreFailure.DiskFull };
        }
    }

    /// <summary>There is room again: takes writes from now on.</summary>
    /// <returns>Whether there was none.</returns>
    public bool Recover()
    {
        lock (gate)
        {
            if (failure is not { Failure: StoreFailure.DiskFull })
            {
                return false;
            }

            Volatile.Write(ref failure, null);
            return true;
        }
    }

    /// <summary>The oldest table is in the file, and in the view.</summary>
    /// <returns>The view before, which snapshots taken from now on no longer use.</returns>
    public BaseView Flushed(BaseView view)
    {
        var cache = State.Cache.After(State.Oldest);
        lock (gate)
        {
            Invariant.Holds(
                state.Oldest.Applied == view.Applied, "the view is at the position where the flushed table ends");
            var before = state.View;
            var isWorthKeeping = rules.KeepsOldest(state);
            state.Kept?.Release();
            account.Kept(state.Oldest.Bytes);
            Volatile.Write(ref state, state.WithoutOldest(view, cache));
            if (!isWorthKeeping || !memory.HasSpaceToSpare)
            {
                ReleaseKept();
            }

            Wake();
            return before;
        }
    }

    /// <summary>Another view of the same commit.</summary>
    /// <returns>The view before.</returns>
    public BaseView Exchange(BaseView view)
    {
        lock (gate)
        {
            Invariant.Holds(state.View.Applied == view.Applied, "both views see the same commit");
            var before = state.View;
            Volatile.Write(ref state, state.WithView(view));
            return before;
        }
    }

    /// <summary>Completes who waits for positions up to a durable one.</summary>
    public void CompleteUpTo(LogPosition durable)
    {
        lock (gate)
        {
            waiting.CompleteUpTo(durable);
            flushAsked = waiting.Any;
        }
    }

    /// <summary>Completes when all that is written now is durable. Fails with the store.</summary>
    public Task WhenFlushed(Func<LogPosition> durable)
    {
        lock (gate)
        {
            ThrowIfStopped();
            var applied = state.Active.Applied;
            if (applied <= durable())
            {
                return Task.CompletedTask;
            }

            flushAsked = true;
            Wake();
            return waiting.Add(applied);
        }
    }

    /// <summary>Refuses writes from now on. The first failure stands; a full disk gives way to any other.</summary>
    /// <returns>Whether this was news.</returns>
    public bool Fail(StoreException reason)
    {
        lock (gate)
        {
            if (failure is not null && (failure.Failure != StoreFailure.DiskFull || reason.Failure == StoreFailure.DiskFull))
            {
                return false;
            }

            if (reason.Failure != StoreFailure.DiskFull)
            {
                account.WriteOff();
            }

            Volatile.Write(ref failure, reason);
            waiting.Fail(reason);
            Wake();
            return true;
        }
    }

    /// <summary>Refuses writes from now on; the flusher still takes what is there.</summary>
    /// <returns>False when it was closed before.</returns>
    public bool Close()
    {
        lock (gate)
        {
            if (closing)
            {
                return false;
            }

            Volatile.Write(ref closing, true);
            Wake();
            return true;
        }
    }

    /// <summary>Nothing of this store counts for the node's memory from now on.</summary>
    public void Leave()
    {
        lock (gate)
        {
            account.WriteOff();
        }

        State.Cache.Close();
        memory.Leave(account);
    }

    /// <summary>To be called with the lock held, whenever the flusher or the writer may have something to do.</summary>
    private void Wake()
    {
        Monitor.PulseAll(gate);
        if (!closing)
        {
            flusher?.Wake();
        }
    }

    // From other stores' threads, which hold no lock of theirs.
    private Action Ask(Action mark) => () =>
    {
        lock (gate)
        {
            mark();
            Wake();
        }
    };

    // A table that holds a part of a batch must never reach the file: after a restart the batch's entry would be
    // applied on top of that part.
    private void AddWhole(StoreBatch batch)
    {
        try
        {
            state.Active.Add(batch);
            options.AfterAdd?.Invoke();
        }
        catch (OutOfMemoryException shortage)
        {
            isTorn = true;
            var reason = new StoreException(
                StoreFailure.Unexpected, path, "A write was interrupted by a lack of memory", shortage);
            Fail(reason);
            throw reason;
        }
    }

    private bool IsUnfit(SortedRun run) => !FlushRules.TakesWhole(state, run);

    private void ReleaseKept()
    {
        state.Kept?.Release();
        account.Kept(0);
    }

    private bool TryFreeze()
    {
        if (!rules.MayFreeze(state))
        {
            return false;
        }

        account.Froze();
        Volatile.Write(ref state, state.WithActive(new Memtable(state.Active.Applied)));
        Wake();
        return true;
    }

    private void ThrowIfStopped()
    {
        ObjectDisposedException.ThrowIf(closing, typeof(ReplicaStore));
        if (failure is { } reason)
        {
            var what = reason.Failure == StoreFailure.DiskFull
                ? "The store is read-only until its disk has free space"
                : "The store has failed";
            throw new StoreException(reason.Failure, reason.Path, $"{what}: {reason.Message}", reason);
        }
    }
}
