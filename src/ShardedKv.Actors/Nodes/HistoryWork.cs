using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Stores;
using ShardedKv.Actors.Threads;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Histories;
using ShardedKv.Storage.Directories;

namespace ShardedKv.Actors.Nodes;

/// <summary>To a node, from an operator. Answered with <see cref="HistoryKept"/>.</summary>
internal sealed record KeepHistory(string Name) : INoSerializationVerificationNeeded;

/// <param name="Refusal">Null if it is done.</param>
internal sealed record HistoryKept(string? Refusal, bool IsStopped) : INoSerializationVerificationNeeded;

/// <summary>Gives a node's <see cref="KnownHistories"/> its inputs, saves what it knows, and shows it to the links.
/// Its only caller is the node actor.</summary>
internal sealed class HistoryWork(NodeSpec spec, NodeParts node, ActorSystem system, ILoggingAdapter log)
{
    /// <summary>The time of the last write is saved this often while it changes, and when the node stops.</summary>
    private const long SaveMilliseconds = 5_000;

    private readonly StoreComparison _stores = StoreComparison.Get(system);
    private readonly Lock _writing = new();
    private volatile HistoryView? _view;
    private long _savedAt;
    private long? _savedWriteAt;
    private bool _isClosed;

    /// <summary>From any thread.</summary>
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
        var other = Known.Choice is { IsStopped: true } choice ? choice.Other.History.Cluster : (Guid?)null;

        // An earlier release stops if a node of its cluster says this. So a node that a recovery has given up must not.
        var yieldedTo = other is { } id && id != view.Own?.History.Cluster ? new ClusterId(id) : (ClusterId?)null;
        if (node.Self.YieldedTo != yieldedTo)
        {
            node.Self = node.Self with { YieldedTo = yieldedTo };
            node.Peers.TellAll(new IdentityIs(node.Self));
        }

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

    /// <summary>Tells a refused node of this history, so that both sides know of each other. Null if it could not read
    /// that, or is answering itself.</summary>
    public PeerWire.Hello? AnswerTo(PeerWire.Hello hello) =>
        hello.History is { IsAnswer: false } && (hello.Callee ?? node.Self.Node) == node.Self.Node
        && View.ReportTo(hello.Identity.Node) is { } own
            ? new(node.Self, 0, 0) { Callee = hello.Identity.Node, History = own with { IsAnswer = true } }
            : null;

    /// <summary>Nothing is written once this has returned, so another process may take the data directory.</summary>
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

    /// <summary>Any thread. It saves the newest view, so that a late call cannot bring an older choice back.</summary>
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
