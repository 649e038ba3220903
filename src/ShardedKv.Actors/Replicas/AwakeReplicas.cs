namespace ShardedKv.Actors.Replicas;

/// <summary>Counts the replicas of a node that get their ticks. Thread-safe.</summary>
internal sealed class AwakeReplicas
{
    private int _count;

    public int Count => Volatile.Read(ref _count);

    public void Add() => Interlocked.Increment(ref _count);

    public void Remove() => Interlocked.Decrement(ref _count);
}
