using ShardedKv.Core.Keys;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>Copies one shard into this group. It decides what to request or propose next, and interprets the source's
/// answers.</summary>
/// <remarks>
/// <para>Only the <see cref="HandOffDriver"/> of the group's leader calls it. <see cref="StartAttempt"/> starts an
/// attempt, <see cref="Answered"/> turns the source's answers into queued pieces, <see cref="Advance"/> proposes them,
/// and <see cref="Reconcile"/> and <see cref="Replied"/> report that they have been applied. When the source has sent
/// its manifest and the group has applied the move, <see cref="StartAttempt"/> proposes the
/// <see cref="Install"/>.</para>
/// <para>The only durable progress is the replicated cursor, from which a new leader resumes. Queued pieces can
/// therefore be dropped at any time. A piece is queued only if it continues from <see cref="Tip"/>, and the group
/// applies it only at the cursor that it expects.</para>
/// </remarks>
internal sealed class ShardCopy
{
    /// <summary>After this many retries, the copy stops using bulk pieces.</summary>
    private const int BulkRetriesMax = 4;

    /// <summary>The number of times that the copy polls without a pause for the source's freeze. Both groups log a move
    /// at about the same time, so the source is rarely more than a few round trips late. A pause would last until the
    /// next tick, and the shard's clients would wait for it.</summary>
    private const int EagerPollsMax = 8;

    private readonly HandOffOptions options;
    private readonly ShardId shard;
    private readonly ConfigNumber number;
    private readonly GroupId from;
    private readonly Queue<HandOffEffect> effects;
    private readonly EarlyChanges earlyChanges;
    private readonly PieceWindow window;
    private readonly PieceQueue pieces;
    private readonly OutOfOrderPieces outOfOrder = new();

    // The manifest of the frozen shard, and the cursor at which the copy is complete. Null until the source sends it.
    private (HandOffManifest Manifest, CopyCursor At)? completion;
    private CopyCursor? cursor;
    private LogIndex sourceAt;
    private int retries;
    private int eagerPolls;
    private bool hasSeveralPieces;

    // When the piece that follows the tip was requested. Null if no such request is pending.
    private MonotonicTime? askedAt;

    // True after a failure. Nothing more is requested until the queued pieces have been applied.
    private bool isHeld;

    // True if answers were dropped. The source must then not treat the next request as one that it has answered ahead.
    private bool asksAnew;

    public ShardCopy(
        HandOffOptions options, StagingShard staged, RemoteGroup asked, Queue<HandOffEffect> effects, MonotonicTime now)
    {
        (this.options, this.effects) = (options, effects);
        (shard, number, from) = (staged.Shard, staged.Number, staged.From);
        earlyChanges = new EarlyChanges(shard, number, options.RowsLagMax);
        Tracker = new CopyTracker(options);
        window = new PieceWindow(options, asked.Distance);
        pieces = new PieceQueue(window);
        Attempt = new RetryState(options, asked);
        Throttle = new CopyThrottle(options, now);
    }

    public RetryState Attempt { get; }

    public CopyThrottle Throttle { get; }

    /// <summary>True until this group has applied the configuration that moves the shard.</summary>
    public bool IsAnnounced { get; private set; } = true;

    /// <summary>True while the copy has no cursor, because no piece has been applied.</summary>
    public bool IsNew => cursor is null;

    /// <summary>True while rows are still missing, which is the only time when the copy may be paused. The changes, and
    /// the watchers' history that follows the last row, grow with every write, so a copy that paused during those might
    /// never catch up.</summary>
    public bool IsCopyingRows =>
        cursor is null || (cursor.Phase == CopyPhase.Rows && StoreKeys.ChangesOf(cursor.After.Span) is null);

    public bool IsFar => window.IsFar;

    /// <summary>True if no client uses this group, and every node of the cluster supports bulk pieces.</summary>
    public bool MayUseBulk { get; set; }

    public bool MayProbe { get; init; }

    /// <summary>The copy's share of the bytes that its group may have in flight.</summary>
    public long WindowBytes { get; set; }

    public CopyTracker Tracker { get; }

    /// <summary>A copy that cannot reach its source is not close, because it could not fetch the rest.</summary>
    public CopyProgress Progress => new(
        shard, number, from, IsAnnounced, Tracker.Rows, Tracker.Bytes, Tracker.Lag,
        Tracker.IsClose && !Attempt.IsRetry && Attempt.Group.IsResponsive)
    { Headway = Tracker.Headway };

    /// <summary>Whether to use large pieces, each fetched and proposed while the previous one is being logged. Clients
    /// would have to wait behind them. On a slow network one may also outlast its timeout, so a copy that keeps
    /// retrying stays with small pieces.</summary>
    private bool IsBulk =>
        MayUseBulk && !Attempt.Group.Slowdown.HasClients && !Attempt.IsRetry && retries < BulkRetriesMax;

    /// <summary>The cursor that the group will have once all queued pieces have been applied.</summary>
    private CopyCursor? Tip => pieces.Last?.Next ?? cursor;

    private bool IsRoundEnded => Tip is { Phase: CopyPhase.Changes } tip && tip.Until == LogIndex.Zero;

    private bool WantsMore => window.IsFar
        ? completion is null && !(IsRoundEnded && Tracker.IsCaughtUp)
        : IsBulk && pieces.Last is { Expected: not null, Next.Phase: CopyPhase.Rows };

    /// <summary>Updates the copy with the cursor in the group's store, and with whether the move is still only
    /// announced.</summary>
    /// <returns>The time spent on the rows that have just been applied, from which the driver computes its pause. Null
    /// if there are none, or if the copy must not be paused.</returns>
    public TimeSpan? Reconcile(bool isAnnounced, CopyCursor? stored, MonotonicTime now)
    {
        var (moved, isNew) = (!Equals(stored, cursor), IsAnnounced != isAnnounced);
        if (!moved && !isNew)
        {
            return null;
        }

        var mayRest = IsCopyingRows && isAnnounced;
        var work = moved ? pieces.Reached(stored, now) : null;
        (cursor, IsAnnounced) = (stored, isAnnounced);
        if (work is null || isNew)
        {
            ForgetFrom(0);
            earlyChanges.End();
        }

        if (moved && stored is null)
        {
            Tracker.HandleRestart();
            Throttle.HandleRestart();
        }

        // Once the shard is assigned to this group, the remaining changes are requested without a pause.
        var pauses = !isNew && completion is null && pieces.Count == 0 && IsRoundEnded && Tracker.IsCaughtUp;
        Attempt.Succeed(now, pauses ? NextPollPause() : default);
        return mayRest ? work : null;
    }

    public void Tick(MonotonicTime now)
    {
        Attempt.Tick(now);
        Tracker.Tick(now);
    }

    /// <summary>Begins the next attempt, unless the copy is complete and only waits for the group to apply the
    /// move.</summary>
    public void StartAttempt(MonotonicTime now)
    {
        if (Attempt.IsRetry)
        {
            retries += cursor is null ? 0 : 1;
            ForgetFrom(0);
        }

        if (pieces.Count > 0)
        {
            Attempt.Begin(now);
            Advance(mayAsk: true, now);
        }
        else if (completion is null)
        {
            isHeld = false;
            Attempt.AwaitAnswer(now);
            if (askedAt is null)
            {
                Probe(now);
                Ask(now);
            }
        }
        else if (!IsAnnounced)
        {
            Propose(new Install(shard, number, completion.Value.Manifest), now);
        }
    }

    /// <summary>Proposes as many queued pieces as the window allows, and requests more while those are in
    /// flight.</summary>
    public void Advance(bool mayAsk, MonotonicTime now)
    {
        var proposedMax = (IsBulk ? 2 : 1) + window.ExtraAt(now).Logged;
        while (pieces.NextToPropose(proposedMax, now) is { } piece)
        {
            effects.Enqueue(new ProposeHandOff(piece));
        }

        var waits = askedAt is not null || isHeld || Attempt.IsRetry
            || (MayProbe && Attempt.Group.Distance.NeedsMoreProbes);
        if (mayAsk && !waits && pieces.Count > 0 && WantsMore && FreeWindowAt(now) > 0)
        {
            Ask(now);
        }
    }

    /// <summary>Handles an answer from the source. The piece that follows the tip is accepted even if it comes early or
    /// late, because the source may have sent it ahead, and on a slow link no answer may ever arrive in time.</summary>
    public void Answered(HandOffMessage answer, MonotonicTime now)
    {
        switch (answer)
        {
            case PullRefused refused:
                HandleRefusal(refused, now);
                break;
            case PulledRows or PulledChanges when pieces.Bytes >= 2 * HandOffBounds.WindowBytesMax:
                (askedAt, isHeld, asksAnew) = (null, true, true);
                break;
            case PulledRows pulled when ContinuesFromTip(pulled) && earlyChanges.Admits(pulled):
                HandlePiece(pulled, now);
                break;
            case PulledChanges pulled when earlyChanges.RequestAnsweredBy(pulled) is { } question:
                Tracker.Count(pulled.Packed);
                EnqueuePiece(earlyChanges.HandleAnswer(pulled, Tip!), question, default, now);
                askedAt = null;
                break;
            case PulledChanges pulled when ContinuesFromTip(pulled):
                HandlePiece(pulled, now);
                break;
            default:
                outOfOrder.Keep(answer, Tip, WindowBytes - pieces.Bytes);
                return;
        }

        if (answer is not PullRefused && outOfOrder.TakeAt(Tip) is { } next)
        {
            Answered(next, now);
        }
    }

    /// <param name="reply">Null if the proposal was refused or its outcome is unknown.</param>
    public void Replied(HandOffCommand command, HandOffReply? reply, MonotonicTime now)
    {
        if (command is Stage stage)
        {
            HandleStageResult(pieces.IndexOf(stage), reply is HandOffDone, now);
        }
        else if (Attempt.IsInFlight && cursor is not null
            && reply is HandOffRefused { Reason: HandOffRefusal.HashDiffers })
        {
            completion = null;
            Propose(new StageAgain(shard, number, cursor), now);
        }
        else if (Attempt.IsInFlight && reply is not HandOffDone)
        {
            Attempt.Fail(now);
        }
    }

    private void HandleStageResult(int place, bool isApplied, MonotonicTime now)
    {
        if (place >= 0 && !isApplied)
        {
            ForgetFrom(place);
            isHeld = true;
            if (place == 0)
            {
                Attempt.Fail(now);
            }
        }
        else if (place >= 0 && pieces.Applied(place, now))
        {
            Attempt.Succeed(now);
        }
    }

    private void HandleRefusal(PullRefused refused, MonotonicTime now)
    {
        (askedAt, isHeld, asksAnew) = (null, true, true);
        if (!Attempt.IsInFlight || pieces.Count > 0)
        {
            return;
        }

        if (refused.Reason == PullRefusal.Compacted && refused.Since == cursor?.Since)
        {
            Propose(new StageAgain(shard, number, cursor), now);
        }
        else
        {
            Attempt.Fail(now);
        }
    }

    private void ForgetFrom(int place)
    {
        if (place < pieces.Count)
        {
            earlyChanges.ResumeAt(pieces.DropFrom(place));
        }

        (askedAt, asksAnew) = (null, true);
        completion = Equals(completion?.At, Tip) ? completion : null;
    }

    /// <returns>How many more pieces may be in flight.</returns>
    private int FreeWindowAt(MonotonicTime now)
    {
        var (least, size) = IsBulk ? (3, HandOffBounds.BulkChunkBytesMax) : (1, HandOffBounds.ChunkBytesMax);
        var fit = WindowBytes / Math.Max(size, pieces.Bytes / Math.Max(1, pieces.Count));
        return (int)Math.Max(least, Math.Min(least + window.ExtraAt(now).All, fit)) - pieces.Count;
    }

    private void Probe(MonotonicTime now)
    {
        if (MayProbe && hasSeveralPieces && Attempt.Group.Distance.Probe(shard, number, now) is var (question, command))
        {
            effects.Enqueue(new AskGroup(from, Attempt.Group.ReplicaCounter, question));
            effects.Enqueue(new ProposeHandOff(command));
        }
    }

    private void Ask(MonotonicTime now)
    {
        var tip = Tip;
        HandOffMessage question = tip switch
        {
            null => new PullRows(shard, number, LogIndex.Zero, default),
            { Phase: CopyPhase.Rows } when IsAnnounced && earlyChanges.Next(tip, sourceAt) is { } changes => changes,
            { Phase: CopyPhase.Rows } => new PullRows(shard, number, tip.Since, tip.After) { IsBulk = IsBulk },
            _ => new PullChanges(shard, number, tip.Since, tip.Until, tip.After) { Changed = tip.Changed },
        };
        var wanted = window.IsFar && !asksAnew ? Math.Min(1 + window.ExtraAt(now).Fetched, FreeWindowAt(now)) : 0;
        effects.Enqueue(new AskGroup(from, Attempt.Group.ReplicaCounter, question with { Window = wanted }));
        (askedAt, asksAnew) = (now, false);
    }

    private void Propose(HandOffCommand command, MonotonicTime now)
    {
        Attempt.Begin(now);
        effects.Enqueue(new ProposeHandOff(command));
    }

    private void HandlePiece(PulledRows pulled, MonotonicTime now)
    {
        Tracker.Record(pulled);
        if (pulled.Slowdown is { } slowdown)
        {
            Attempt.Group.Slowdown = slowdown;
        }

        sourceAt = pulled.At;
        hasSeveralPieces |= !pulled.IsEnd;
        var since = Tip?.Since ?? pulled.At;
        var next = pulled.IsEnd
            ? CopyCursor.ChangesFrom(since)
            : new CopyCursor(CopyPhase.Rows, since, LogIndex.Zero, pulled.Packed.LastKey.ToArray());
        var work = Math.Max(0, now.Milliseconds - (askedAt ?? now).Milliseconds - window.ToSource);
        var piece = new Stage(shard, number, Tip, WithLastChange(pulled.Packed, next), [], SessionsFrom: null);
        EnqueuePiece(piece with { Packed = pulled.Packed }, null, work, now);
        askedAt = earlyChanges.IsInRound ? askedAt : null;
        earlyChanges.RecordRows();
    }

    private void HandlePiece(PulledChanges pulled, MonotonicTime now)
    {
        Tracker.Record(pulled, now);
        hasSeveralPieces |= !pulled.IsEnd;
        askedAt = null;
        var next = WithLastChange(pulled.Packed, pulled.IsEnd
            ? CopyCursor.ChangesFrom(pulled.Until)
            : new CopyCursor(CopyPhase.Changes, pulled.Since, pulled.Until, pulled.Packed.LastKey.ToArray()));
        completion = pulled.Manifest is { } manifest ? (manifest, next) : next.Equals(Tip) ? completion : null;
        if (next.Equals(Tip))
        {
            Attempt.Succeed(now, completion is null ? NextPollPause() : default);
        }
        else
        {
            var piece = new Stage(shard, number, Tip, next, [], pulled.SessionsFrom) { Packed = pulled.Packed };
            EnqueuePiece(piece, null, default, now);
        }
    }

    /// <param name="piece">Null if the source had nothing new, so that the next attempt begins at once.</param>
    private void EnqueuePiece(Stage? piece, PullChanges? round, long work, MonotonicTime now)
    {
        if (piece is null)
        {
            Attempt.Succeed(now);
            return;
        }

        pieces.Add(piece, round, work);
        Attempt.Begin(now);
    }

    /// <summary>Returns the pause before the next poll for changes, while the source still serves the shard. It counts
    /// the polls that are made without a pause.</summary>
    private TimeSpan NextPollPause() => IsAnnounced ? options.ChangesPause
        : ++eagerPolls <= EagerPollsMax ? TimeSpan.Zero
        : options.RetryPause;

    /// <summary>Returns <paramref name="next"/> with its <see cref="CopyCursor.Changed"/> set to what it will be once
    /// these rows are copied.</summary>
    private CopyCursor WithLastChange(PackedRows copied, CopyCursor next) => next with
    {
        Changed = (copied.IsEmpty ? null : StoreKeys.ChangesOf(copied.LastKey)) ?? Tip?.Changed ?? default,
    };

    private bool ContinuesFromTip(PulledRows pulled) =>
        Tip is null or { Phase: CopyPhase.Rows }
        && pulled.Since == (Tip?.Since ?? LogIndex.Zero)
        && pulled.After.Span.SequenceEqual(Tip is null ? [] : Tip.After.Span)
        && (pulled.IsEnd || !pulled.Packed.IsEmpty);

    private bool ContinuesFromTip(PulledChanges pulled) =>
        Tip is { Phase: CopyPhase.Changes } tip
        && pulled.Since == tip.Since
        && pulled.After.Span.SequenceEqual(tip.After.Span)
        && (tip.Until == LogIndex.Zero || pulled.Until == tip.Until)
        && (pulled.IsEnd || (!pulled.Packed.IsEmpty && pulled.Until > pulled.Since));
}
