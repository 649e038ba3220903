using ShardedKv.Storage.Logs.Index;

namespace ShardedKv.Storage.Logs.Writing;

/// <summary>A call that is queued for the writer thread.</summary>
internal abstract class LogItem
{
    public virtual long Bytes => 0;

    /// <summary>Whether the call has already succeeded or failed.</summary>
    public abstract bool IsDone { get; }

    /// <summary>Completes the call, once all records that it added to batches are on disk.</summary>
    public abstract void Succeed(StreamIndex index);

    public abstract void Fail(LogException failure);
}

/// <summary>A queued call whose caller awaits a task.</summary>
internal abstract class LogItem<T> : LogItem
{
    // Continuations must not run on the writer thread.
    private readonly TaskCompletionSource<T> outcome = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task<T> Outcome => outcome.Task;

    public override bool IsDone => outcome.Task.IsCompleted;

    public override void Succeed(StreamIndex index) => outcome.TrySetResult(Result(index));

    public override void Fail(LogException failure) => outcome.TrySetException(failure);

    protected abstract T Result(StreamIndex index);
}

/// <summary>A queued call that appends events.</summary>
/// <param name="done">Called once with the failure, or with null on success. It runs on the writer thread, unless the
/// queue refuses the call.</param>
internal sealed class AppendItem(IReadOnlyList<LogWrite> writes, long bytes, Action<LogException?> done) : LogItem
{
    private bool _isDone;

    public IReadOnlyList<LogWrite> Writes { get; } = writes;

    public override long Bytes { get; } = bytes;

    public override bool IsDone => _isDone;

    public override void Succeed(StreamIndex index) => End(null);

    public override void Fail(LogException failure) => End(failure);

    private void End(LogException? failure)
    {
        if (!_isDone)
        {
            _isDone = true;
            done(failure);
        }
    }
}

/// <summary>A queued call that deletes a persistence id's events up to a sequence number.</summary>
internal sealed class DeleteItem(string persistenceId, long upTo) : LogItem<bool>
{
    public string PersistenceId { get; } = persistenceId;

    public long UpTo { get; } = upTo;

    protected override bool Result(StreamIndex index) => true;
}

/// <summary>A queued call that returns the highest sequence number, after all earlier calls have finished.</summary>
internal sealed class HighestItem(string persistenceId) : LogItem<long>
{
    public string PersistenceId { get; } = persistenceId;

    protected override long Result(StreamIndex index) => index.Highest(PersistenceId);
}

/// <summary>A queued call that completes once no cleaning is due.</summary>
internal sealed class SettledItem : LogItem<bool>
{
    protected override bool Result(StreamIndex index) => true;
}

/// <summary>A queued call of <see cref="SegmentedLog.SaveSpace"/>. Nobody waits for its outcome.</summary>
internal sealed class SaveSpaceItem(bool isOn) : LogItem
{
    private bool _isDone;

    public bool IsOn => isOn;

    public override bool IsDone => _isDone;

    public override void Succeed(StreamIndex index) => _isDone = true;

    public override void Fail(LogException failure) => _isDone = true;
}
