using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Stores;
using ShardedKv.Actors.Threads;
using ShardedKv.Engine.Histories;
using ShardedKv.Storage.Directories;

namespace ShardedKv.Actors.Nodes;

/// <summary>
/// Tells a node the operator's choice of the history to keep. The node answers with <see cref="HistoryKept"/>.
/// </summary>
internal sealed record KeepHistory(string Name) : INoSerializationVerificationNeeded;

/// <summary>Answers <see cref="KeepHistory"/>.</summary>
/// <param name="Refusal">Why the choice was refused, or null if it took effect.</param>
internal sealed record HistoryKept(string? Refusal, bool IsStopped) : INoSerializationVerificationNeeded;

/// <summary>
/// Drives a node's <see cref="KnownHistories"/>, saves its state to disk, and publishes it to the links. The node actor
/// makes all calls, but periodic saves run on a disk thread.
/// </summary>
internal sealed class HistoryTracker(NodeSpec spec, NodeParts node, ActorSystem system, ILoggingAdapter log)
{
    /// <summary>The time of the last write is saved this often while it changes, and when the node stops.</summary>
    private const long SaveMilliseconds = 5_000;

    private readonly StoreComparison _stores = StoreComparison.Get(system);
    private readonly Lock _writing = new();
    private volatile HistoryView? _view;
    private long _savedAt;
    private long? _savedWriteAt;
    private bool _isClosed;

    /// <summary>The last published view. Any thread may read it after the first <see cref="Tick"/>.</summary>
    public HistoryView View => _view!;

    private KnownHistories Known => node.Core.Entry.Histories;

    /// <summary>Call before the first link is made, and then on each tick of the node.</summary>
    public void Tick()
    {
        var isFirst = _view is null;
        Known.Tick(node.Founding.TimeOfDay, node.Founding.IsClusterWorking, spec.Meter.WrittenAt);
        Publish();
        var (writtenAt, now) = (Known.Own?.LastWriteAt ?? 0, spec.Clock.Now.Milliseconds);
        if (isFirst)
        {
            _savedWriteAt = writtenAt;
            LogStop();
        }
        else if (writtenAt != _savedWriteAt && now - _savedAt >= SaveMilliseconds)
        {
            (_savedWriteAt, _savedAt) = (writtenAt, now);
            DiskThreads.Of(system)(() => Save());
        }
    }

    /// <summary>Call whenever the node's cluster, state or choice has changed.</summary>
    public void Publish()
    {
        var view = _view = Known.View;
        _stores.HistoryIs(Known.IsStopped ? null : view.Own);
        spec.Condition.HistoryChoice = Known.Choice;
        spec.Condition.HistoryWarning = Known.IsStopped ? null : Known.Finding?.ToString();
    }

    public void CarryOut(HistoryEffect effect)
    {
        Publish();
        if (effect is HistoryEffect.Met met)
        {
            log.Warning("{0}", met.Warning);
        }
        else if (effect is HistoryEffect.Chosen chosen)
        {
            // A save that fails is repeated with the next tick.
            _savedWriteAt = Save() ? _savedWriteAt : null;
            if (!chosen.WasStopped)
            {
                LogStop();
            }
            else if (chosen.StopReason is null)
            {
                log.Info("This node serves again, because history {0} goes on", Known.Own?.History.Name());
            }
        }
    }

    public void Keep(KeepHistory keep, IActorRef asker)
    {
        string? refusal = null;
        node.Run(node.Core.TellEntry(entry => refusal = entry.Histories.Keep(keep.Name)));
        asker.Tell(new HistoryKept(refusal, Known.IsStopped));
    }

    /// <summary>Whether a hello comes from a node with which this one must have no link.</summary>
    public bool Refuses(PeerWire.Hello hello) => hello.ContactWith(View) == Contact.None;

    /// <summary>
    /// Returns the hello that tells a refused node of this node's history, so that both sides know of each other. Null
    /// if that node could not read it, or if its hello is itself an answer.
    /// </summary>
    public PeerWire.Hello? AnswerTo(PeerWire.Hello hello) =>
        hello.History is { IsAnswer: false } && (hello.Callee ?? node.Self.Node) == node.Self.Node
        && View.ReportTo(hello.Identity.Node) is { } own
            ? new(node.Self, 0, 0) { Callee = hello.Identity.Node, History = own with { IsAnswer = true } }
            : null;

    /// <summary>
    /// Saves the time of the last write if it has changed. Nothing is written after this returns, so another process
    /// may then take the data directory.
    /// </summary>
    public void Close()
    {
        Known.Tick(node.Founding.TimeOfDay, hasMajority: false, spec.Meter.WrittenAt);
        _view = Known.View;
        if ((Known.Own?.LastWriteAt ?? 0) != _savedWriteAt)
        {
            Save();
        }

        lock (_writing)
        {
            _isClosed = true;
        }
    }

    private void LogStop()
    {
        if (Known.StopReason is { } reason)
        {
            log.Error("{0}", reason);
        }
    }

    /// <summary>
    /// Saves the newest view, so that a delayed call cannot bring back an older choice. Any thread may call it.
    /// </summary>
    private bool Save()
    {
        try
        {
            lock (_writing)
            {
                if (!_isClosed && View.Own is { } own)
                {
                    HistoryFile.Write(spec.Directory.Path, own);
                }
            }

            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // A full or broken disk is reported elsewhere, and only a choice matters after a restart.
            var level = View.Own?.Choice is null ? LogLevel.DebugLevel : LogLevel.WarningLevel;
            log.Log(level, null, "Cannot save what this node knows of its history: {0}", failure.Message);
            return false;
        }
    }
}
