using System.Collections.Immutable;
using ShardedKv.Core.HandOff;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Store;
using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>One shard on its way to this group: what to ask or propose next, and what an answer means. How far it has
/// come is the replicated cursor, so that another leader goes on from there.</summary>
internal sealed class ShardCopy
{
    private const int BulkRetriesMax = 4;

    /// <summary>Both groups log a move at the same moment, so the source is rarely more than a few round trips late
    /// with freezing the shard. A pause would last until the next tick, and the shard's clients would wait for it.
    /// </summary>
    private const int EagerQuestionsMax = 8;

    private readonly HandOffOptions options;
    private readonly ShardId shard;
    private readonly ConfigNumber number;
    private readonly GroupId from;
    private readonly Queue<HandOffEffect> effects;
    private readonly EarlyChanges earlyChanges;
    private readonly PieceWindow window;
    private readonly PieceQueue pieces;
    private readonly StrayPieces strays = new();

    // What the source said of the frozen shard, and the cursor at which that is true.
    private (HandOffManifest Manifest, CopyCursor At)? whole;
    private CopyCursor? cursor;
    private LogIndex sourceAt;
    private int retries;
    private int eagerQuestions;
    private bool hasSeveralPieces;

    // When the piece that follows the tip was asked for; null if it is not.
    private MonotonicTime? askedAt;

    // Something has failed, so nothing more is asked until the pieces that are here have been applied.
    private bool isHeld;

    // Answers were dropped, so the source must not take the next question for one that it has answered.
    private bool asksAnew;

    public ShardCopy(
        HandOffOptions options, StagingShard staged, AskedGroup asked, Queue<HandOffEffect> effects, MonotonicTime now)
    {
        (this.options, this.effects) = (options, effects);
        (shard, number, from) = (staged.Shard, staged.Number, staged.From);
        earlyChanges = new EarlyChanges(shard, number, options.RowsLagMax);
        Standing = new CopyStanding(options);
        window = new PieceWindow(options, asked.Distance);
        pieces = new PieceQueue(window);
        Attempt = new Attempt(options, asked);
        Pace = new CopyPace(options, now);
    }

    public Attempt Attempt { get; }

    public CopyPace Pace { get; }

    /// <summary>The configuration is not in force in this group yet.</summary>
    public bool IsAnnounced { get; private set; } = true;

    /// <summary>Nothing was copied yet.</summary>
    public bool IsNew => cursor is null;

    /// <summary>Rows are still missing, so the copy may rest. Changes, and the history for watchers that comes after
    /// the last row, grow with every write: a copy that rested between them might never catch up.</summary>
    public bool IsOfRows =>
        cursor is null || (cursor.Phase == CopyPhase.Rows && StoreKeys.ChangesOf(cursor.After.Span) is null);

    /// <summary>The source has logged something between the last two pieces of rows.</summary>
    public bool IsSourceInUse { get; private set; }

    /// <summary>No client uses this group, and every node of the cluster knows bulk pieces.</summary>
    public bool MayUseBulk { get; set; }

    public bool MayProbe { get; init; }

    /// <summary>The copy's share of the bytes that its group may have under way.</summary>
    public long WindowBytes { get; set; }

    public CopyStanding Standing { get; }

    /// <summary>A copy that cannot reach its source is not close, because it could not fetch the rest.</summary>
    public CopyProgress Progress => new(
        shard, number, from, IsAnnounced, Standing.Rows, Standing.Bytes, Standing.Lag,
        Standing.IsClose && !Attempt.IsRetry && Attempt.Group.Answers)
    { Headway = Standing.Headway };

    /// <summary>Large pieces, each fetched and proposed while the one before it is logged. Clients would wait behind
    /// them, and on a slow network one may take longer than an attempt, so a copy that keeps having to try again stays
    /// with small ones.</summary>
    private bool IsBulk => MayUseBulk && !IsSourceInUse && !Attempt.IsRetry && retries < BulkRetriesMax;

    /// <summary>Where the cursor will be once the pieces that are here have been applied.</summary>
    private CopyCursor? Tip => pieces.Last?.Next ?? cursor;

    private bool IsRoundEnded => Tip is { Phase: CopyPhase.Changes } tip && tip.Until == LogIndex.Zero;

    private bool WantsMore => window.IsFar
        ? whole is null && !(IsRoundEnded && Standing.IsCaughtUp)
        : IsBulk && pieces.Last is { Expected: not null, Next.Phase: CopyPhase.Rows };

    /// <summary>As the group's store has it.</summary>
    /// <returns>The work that went into rows that were fetched ahead and are there now; null if none came.</returns>
    public TimeSpan? Follow(bool isAnnounced, CopyCursor? stored, MonotonicTime now)
    {
        var (moved, isNew) = (!Equals(stored, cursor), IsAnnounced != isAnnounced);
        if (!moved && !isNew)
        {
            return null;
        }

        var mayRest = IsOfRows && isAnnounced;
        var work = moved ? pieces.Reached(stored, now) : null;
        (cursor, IsAnnounced) = (stored, isAnnounced);
        if (work is null || isNew)
        {
            ForgetFrom(0);
            earlyChanges.End();
        }

        if (moved && stored is null)
        {
            Standing.StartedOver();
            Pace.StartedOver();
        }

        // The rest is asked for at once when the shard has become the group's.
        var pauses = !isNew && whole is null && pieces.Count == 0 && IsRoundEnded && Standing.IsCaughtUp;
        Attempt.Succeed(now, pauses ? TakePause() : default);
        return mayRest ? work : null;
    }

    public void Tick(MonotonicTime now)
    {
        Attempt.Tick(now);
        Standing.Tick(now);
    }

    /// <summary>Begins the next attempt, unless nothing is to be done until the configuration is in force.</summary>
    public void Next(MonotonicTime now)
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
        else if (whole is null)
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
            Propose(new Install(shard, number, whole.Value.Manifest), now);
        }
    }

    /// <summary>Proposes the pieces that the log has room for, and asks for more while they are under way.</summary>
    public void Advance(bool mayAsk, MonotonicTime now)
    {
        var proposedMax = (IsBulk ? 2 : 1) + window.ExtraAt(now).Logged;
        while (pieces.NextToPropose(proposedMax, now) is { } piece)
        {
            effects.Enqueue(new ProposeHandOff(piece));
        }

        var waits = askedAt is not null || isHeld || Attempt.IsRetry || (MayProbe && Attempt.Group.Distance.IsUnsure);
        if (mayAsk && !waits && pieces.Count > 0 && WantsMore && RoomAt(now) > 0)
        {
            Ask(now);
        }
    }

    /// <summary>The piece that follows the tip is taken even if it comes early or late: the source may have sent it
    /// ahead, and on a slow link no answer may ever be in time.</summary>
    public void Answered(HandOffMessage answer, MonotonicTime now)
    {
        switch (answer)
        {
            case PullRefused refused:
                Refused(refused, now);
                break;
            case PulledRows or PulledChanges when pieces.Bytes >= 2 * HandOffBounds.WindowBytesMax:
                (askedAt, isHeld, asksAnew) = (null, true, true);
                break;
            case PulledRows pulled when Follows(pulled) && earlyChanges.Admits(pulled):
                Take(pulled, now);
                break;
            case PulledChanges pulled when earlyChanges.Asked(pulled) is { } question:
                Standing.Count(pulled.Rows);
                Keep(earlyChanges.Take(pulled, Tip!), question, default, now);
                askedAt = null;
                break;
            case PulledChanges pulled when Follows(pulled):
                Take(pulled, now);
                break;
            default:
                strays.Keep(answer, Tip, WindowBytes - pieces.Bytes);
                return;
        }

        if (answer is not PullRefused && strays.TakeAt(Tip) is { } next)
        {
            Answered(next, now);
        }
    }

    /// <param name="reply">Null: refused, or its fate is not known.</param>
    public void Replied(HandOffCommand command, HandOffReply? reply, MonotonicTime now)
    {
        if (command is Stage stage)
        {
            Staged(pieces.PlaceOf(stage), reply is HandOffDone, now);
        }
        else if (Attempt.IsUnderWay && cursor is not null
            && reply is HandOffRefused { Reason: HandOffRefusal.HashDiffers })
        {
            whole = null;
            Propose(new StageAgain(shard, number, cursor), now);
        }
        else if (Attempt.IsUnderWay && reply is not HandOffDone)
        {
            Attempt.Fail(now);
        }
    }

    private void Staged(int place, bool isApplied, MonotonicTime now)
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

    private void Refused(PullRefused refused, MonotonicTime now)
    {
        (askedAt, isHeld, asksAnew) = (null, true, true);
        if (!Attempt.IsUnderWay || pieces.Count > 0)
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
        whole = Equals(whole?.At, Tip) ? whole : null;
    }

    /// <returns>How many more pieces may be under way.</returns>
    private int RoomAt(MonotonicTime now)
    {
        var (least, size) = IsBulk ? (3, HandOffBounds.BulkChunkBytesMax) : (1, HandOffBounds.ChunkBytesMax);
        var fit = WindowBytes / Math.Max(size, pieces.Bytes / Math.Max(1, pieces.Count));
        return (int)Math.Max(least, Math.Min(least + window.ExtraAt(now).All, fit)) - pieces.Count;
    }

    private void Probe(MonotonicTime now)
    {
        if (MayProbe && hasSeveralPieces && Attempt.Group.Distance.Probe(shard, number, now) is var (question, command))
        {
            effects.Enqueue(new AskGroup(from, Attempt.Group.Turn, question));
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
        var wanted = window.IsFar && !asksAnew ? Math.Min(1 + window.ExtraAt(now).Fetched, RoomAt(now)) : 0;
        effects.Enqueue(new AskGroup(from, Attempt.Group.Turn, question with { Window = wanted }));
        (askedAt, asksAnew) = (now, false);
    }

    private void Propose(HandOffCommand command, MonotonicTime now)
    {
        Attempt.Begin(now);
        effects.Enqueue(new ProposeHandOff(command));
    }

    private void Take(PulledRows pulled, MonotonicTime now)
    {
        Standing.Took(pulled);
        IsSourceInUse = sourceAt != LogIndex.Zero && pulled.At > sourceAt;
        sourceAt = pulled.At;
        hasSeveralPieces |= !pulled.IsEnd;
        var since = Tip?.Since ?? pulled.At;
        var next = pulled.IsEnd
            ? CopyCursor.ChangesFrom(since)
            : new CopyCursor(CopyPhase.Rows, since, LogIndex.Zero, pulled.Rows[^1].Key.ToArray());
        var work = Math.Max(0, now.Milliseconds - (askedAt ?? now).Milliseconds - window.ToSource);
        Keep(new Stage(shard, number, Tip, With(pulled.Rows, next), pulled.Rows, SessionsFrom: null), null, work, now);
        askedAt = earlyChanges.IsUnderWay ? askedAt : null;
        earlyChanges.TookRows();
    }

    private void Take(PulledChanges pulled, MonotonicTime now)
    {
        Standing.Took(pulled, now);
        hasSeveralPieces |= !pulled.IsEnd;
        askedAt = null;
        var next = With(pulled.Rows, pulled.IsEnd
            ? CopyCursor.ChangesFrom(pulled.Until)
            : new CopyCursor(CopyPhase.Changes, pulled.Since, pulled.Until, pulled.Rows[^1].Key.ToArray()));
        whole = pulled.Manifest is { } manifest ? (manifest, next) : next.Equals(Tip) ? whole : null;
        if (next.Equals(Tip))
        {
            Attempt.Succeed(now, whole is null ? TakePause() : default);
        }
        else
        {
            Keep(new Stage(shard, number, Tip, next, pulled.Rows, pulled.SessionsFrom), null, default, now);
        }
    }

    /// <param name="piece">Null if the source had nothing new, so that the next attempt begins at once.</param>
    private void Keep(Stage? piece, PullChanges? round, long work, MonotonicTime now)
    {
        if (piece is null)
        {
            Attempt.Succeed(now);
            return;
        }

        pieces.Add(piece, round, work);
        Attempt.Begin(now);
    }

    /// <summary>The time between two looks at the changes of a source that still serves the shard.</summary>
    private TimeSpan TakePause() => IsAnnounced ? options.ChangesPause
        : ++eagerQuestions <= EagerQuestionsMax ? TimeSpan.Zero
        : options.RetryPause;

    /// <summary>With the last change for watchers that is copied once these rows are.</summary>
    private CopyCursor With(ImmutableArray<StagedRow> copied, CopyCursor next) => next with
    {
        Changed = (copied.IsEmpty ? null : StoreKeys.ChangesOf(copied[^1].Key.Span)) ?? Tip?.Changed ?? default,
    };

    private bool Follows(PulledRows pulled) =>
        Tip is null or { Phase: CopyPhase.Rows }
        && pulled.Since == (Tip?.Since ?? LogIndex.Zero)
        && pulled.After.Span.SequenceEqual(Tip is null ? [] : Tip.After.Span)
        && (pulled.IsEnd || !pulled.Rows.IsEmpty);

    private bool Follows(PulledChanges pulled) =>
        Tip is { Phase: CopyPhase.Changes } tip
        && pulled.Since == tip.Since
        && pulled.After.Span.SequenceEqual(tip.After.Span)
        && (tip.Until == LogIndex.Zero || pulled.Until == tip.Until)
        && (pulled.IsEnd || (!pulled.Rows.IsEmpty && pulled.Until > pulled.Since));
}
