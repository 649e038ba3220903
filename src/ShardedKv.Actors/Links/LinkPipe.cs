using System.IO.Pipelines;

namespace ShardedKv.Actors.Links;

/// <summary>One connection between two nodes: bytes both ways. Disposing ends it at once, also a read or a write that waits; it is harmless the second time.</summary>
/// <remarks>Once either side has ended it, reads and flushes say that they are completed or throw an <see cref="IOException"/>. Completing a pipe gives its buffers back and ends nothing. A flush
/// that is cancelled may have sent a part: nothing but the end can follow it.</remarks>
/// <param name="peer">Where the other end is, for texts.</param>
/// <param name="end">Ends what carries the bytes.</param>
internal sealed class LinkPipe(IDuplexPipe pipe, string peer, Action end) : IDisposable
{
    private int _isOver;

    public PipeReader Input => pipe.Input;

    public PipeWriter Output => pipe.Output;

    public string Peer => peer;

    /// <summary>Asked before the first read by a caller that can give the connection a thread of its own.</summary>
    /// <returns>True: from now on reads wait on the thread that calls them, and are done when they return. False: they never do.</returns>
    public Func<bool> TryWaitOnReader { get; init; } = static () => false;

    /// <summary>Called once the other end has proved to be a node, which lifts the limits on strangers.</summary>
    public Action Admit { get; init; } = static () => { };

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _isOver, 1) == 0)
        {
            end();
        }
    }
}
