namespace ShardedKv.Storage.RocksDb;

/// <summary>Keeps a native object from being freed while another thread is in a call to it.</summary>
internal sealed class CallGate
{
    private const int Closed = 1 << 30;

    private int calls;

    /// <returns>False if the gate is closed. Otherwise the caller must call <see cref="Leave"/>.</returns>
    public bool TryEnter()
    {
        if (Interlocked.Increment(ref calls) < Closed)
        {
            return true;
        }

        Leave();
        return false;
    }

    public void Leave() => Interlocked.Decrement(ref calls);

    /// <summary>Refuses further calls, unless one is under way.</summary>
    public bool TryClose() => Interlocked.CompareExchange(ref calls, Closed, 0) == 0;

    /// <summary>Undoes <see cref="TryClose"/>.</summary>
    public void Reopen() => Interlocked.And(ref calls, ~Closed);

    /// <summary>Refuses further calls, and waits for those that are under way.</summary>
    public void Close()
    {
        Interlocked.Or(ref calls, Closed);
        SpinWait.SpinUntil(() => Volatile.Read(ref calls) == Closed);
    }
}
