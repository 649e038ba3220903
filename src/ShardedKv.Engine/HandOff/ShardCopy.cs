using System.Collections.Immutable;
using ShardedKv.Core.HandOff;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Store;
using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>One shard on its way to this group: what to ask or propose next, and what an answer means. How far it has come is the replicated
/// cursor, so that another leader goes on from there.</summary>
internal sealed class ShardCopy(
    HandOffOptions options, ShardId shard, ConfigNumber number, GroupId from, AskedGroup asked, MonotonicTime begunAt)
{
    private const int BulkRetriesMax = 4;

    /// <summary>Both groups log a move at the same moment, so the source is rarely more than a few round trips late
    /// with freezing the shard. A pause would last until the next tick, and the shard's clients would wait for it.
    /// </summary>
    private const int EagerQuestionsMax = 8;

    private readonly EarlyChanges earlyChanges = new(shard, number, options.RowsLagMax);

    // What the source said of the frozen shard, and the cursor at which that is true.
    private (HandOffManifest Manifest, CopyCursor At)? whole;
    private CopyCursor? cursor;
    private long rows;
    private long bytes;
    private long? lag;
    private MonotonicTime askedAt;
    private LogIndex sourceAt;
    private int retries;
    private int eagerQuestions;

    // The rows behind those that are being logged: asked for already, and their answer if it has come.
    private (CopyCursor At, PullRows Question, PulledRows? Answer)? ahead;

    // A second piece that is being logged, behind that of the attempt.
    private Stage? second;

    public ShardId Shard => shard;

    public ConfigNumber Number => number;

    public GroupId From => from;

    public Attempt Attempt { get; } = new(options, asked);

    public CopyPace Pace { get; } = new(options, begunAt);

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

    public CopyProgress Progress => new(shard, number, from, IsAnnounced, rows, bytes, lag, IsClose);

    /// <summary>Large pieces, each fetched and proposed while the one before it is logged. Clients would wait behind
    /// them, and on a slow network one may take longer than an attempt, so a copy that keeps having to try again stays
    /// with small ones.</summary>
    private bool IsBulk => MayUseBulk && !IsSourceInUse && !Attempt.IsRetry && retries < BulkRetriesMax;

    private bool IsClose => lag <= options.CloseEntriesMax;

    private bool IsRoundEnded => cursor is { Phase: CopyPhase.Changes } && cursor.Until == LogIndex.Zero;

    /// <summary>As the group's store has it.</summary>
    /// <returns>How long it took to fetch a piece of rows ahead that is there now; null: none came.</returns>
    public TimeSpan? Follow(bool isAnnounced, CopyCursor? stored, MonotonicTime now)
    {
        var moved = !Equals(stored, cursor);
        TimeSpan? piece = moved && IsOfRows && isAnnounced && Attempt.IsUnderWay && !earlyChanges.IsUnderWay
            ? TimeSpan.FromMilliseconds(now.Milliseconds - askedAt.Milliseconds)
            : null;
        if (!isAnnounced)
        {
            earlyChanges.End();
        }
        else if (moved)
        {
            earlyChanges.CursorMoved();
        }

        if (stored is null)
        {
            lag = null;
            if (moved)
            {
                Pace.StartedOver();
            }
        }

        cursor = stored;
        if (whole is { At: var at } && !at.Equals(cursor) && moved)
        {
            whole = null;
        }

        // A cursor that moves is what was proposed, or what makes it void. The rest is asked for at once when the shard has become the group's.
        if (moved || IsAnnounced != isAnnounced)
        {
            var isNew = IsAnnounced != isAnnounced;
            IsAnnounced = isAnnounced;
            Attempt.Succeed(now, isNew || whole is not null || !IsRoundEnded || !IsClose ? default : TakePause());
        }

        return piece;
    }

    /// <summary>Begins the next attempt.</summary>
    /// <returns>Null: nothing is to be done until the configuration is in force, or until the rows come that were
    /// asked for ahead.</returns>
    public HandOffEffect? Next(MonotonicTime now)
    {
        if (whole is { Manifest: var manifest, At: var at } && at.Equals(cursor))
        {
            if (IsAnnounced)
            {
                return null;
            }

            Attempt.Begin(now);
            return new ProposeHandOff(new Install(shard, number, manifest));
        }

        askedAt = now;
        var isProposed = !Attempt.IsRetry && second is { Expected: var expected } && Equals(expected, cursor);
        second = null;
        if (isProposed)
        {
            Attempt.Begin(now);
            return StageSecond() is { } piece ? new ProposeHandOff(piece) : null;
        }

        var early = ahead;
        ahead = null;
        if (early is not null && !Attempt.IsRetry && early.Value.At.Equals(cursor))
        {
            Attempt.Begin(now);
            return early.Value.Answer is { } answer && Answered(answer, now) is { } stage ? new ProposeHandOff(stage) : null;
        }

        retries += Attempt.IsRetry && cursor is not null ? 1 : 0;
        return Attempt.Ask(from, cursor switch
        {
            null => new PullRows(shard, number, LogIndex.Zero, default),
            { Phase: CopyPhase.Rows } when earlyChanges.Next(cursor, sourceAt) is { } changes => changes,
            { Phase: CopyPhase.Rows } => new PullRows(shard, number, cursor.Since, cursor.After) { IsBulk = IsBulk },
            _ => new PullChanges(shard, number, cursor.Since, cursor.Until, cursor.After) { Changed = cursor.Changed },
        }, now);
    }

    /// <summary>Asks for the rows that follow a piece which is being proposed.</summary>
    /// <returns>Null: not now.</returns>
    public AskGroup? AskAhead(HandOffCommand proposed)
    {
        if (!IsBulk || proposed is not Stage { Expected: not null, Next: { Phase: CopyPhase.Rows } next })
        {
            return null;
        }

        var at = next with { After = next.After.ToArray() };
        ahead = (at, new PullRows(shard, number, at.Since, at.After) { IsBulk = true }, null);
        return new AskGroup(from, Attempt.Group.Turn, ahead.Value.Question);
    }

    /// <returns>True if these are the rows that were asked for ahead. They are kept until their turn.</returns>
    public bool TryKeepAhead(HandOffMessage answer)
    {
        if (ahead is not { Question: var question } || answer is not PulledRows pulled
            || pulled.Since != question.Since || !pulled.After.Span.SequenceEqual(question.After.Span))
        {
            return false;
        }

        ahead = ahead.Value with { Answer = pulled };
        return true;
    }

    /// <summary>Makes a piece of the rows that were fetched ahead, to be proposed behind the one that is under way. The
    /// disks then write one piece while the processors apply another.</summary>
    /// <returns>Null: not now.</returns>
    public Stage? StageSecond()
    {
        if (second is not null || !IsBulk || !Attempt.IsUnderWay
            || ahead is not (var at, _, { IsEnd: false, Rows.IsEmpty: false } pulled))
        {
            return null;
        }

        ahead = null;
        return second = StageRows(pulled, at);
    }

    /// <returns>True if the command was the second piece. Its failure does not end the attempt of the first.</returns>
    public bool TryForgetSecond(HandOffCommand failed)
    {
        if (!ReferenceEquals(failed, second))
        {
            return false;
        }

        (second, ahead) = (null, null);
        return true;
    }

    /// <returns>What to propose; null: nothing.</returns>
    public HandOffCommand? Answered(HandOffMessage answer, MonotonicTime now)
    {
        switch (answer)
        {
            case PulledRows pulled when Asked(pulled):
                return StageRows(pulled, cursor);
            case PulledChanges pulled when earlyChanges.HasAsked(pulled):
                Count(pulled.Rows);
                return earlyChanges.Take(pulled, cursor!) ?? GoOn(now);
            case PulledChanges pulled when Asked(pulled):
                Count(pulled.Rows);
                return Take(pulled, now);
            case PullRefused { Reason: PullRefusal.Compacted } refused when cursor is not null && refused.Since == cursor.Since:
                return new StageAgain(shard, number, cursor);
            case PullRefused:
                Attempt.Fail(now);
                return null;
            default:
                return null;
        }
    }

    /// <param name="reply">Null: refused, or its fate is not known.</param>
    /// <returns>What to propose instead; null: nothing.</returns>
    public HandOffCommand? Replied(HandOffCommand command, HandOffReply? reply, MonotonicTime now)
    {
        if (command is Install && reply is HandOffRefused { Reason: HandOffRefusal.HashDiffers } && cursor is not null)
        {
            whole = null;
            return new StageAgain(shard, number, cursor);
        }

        if (reply is not HandOffDone)
        {
            Attempt.Fail(now);
            return null;
        }

        return earlyChanges.GoesOnAfter(command) ? GoOn(now) : null;
    }

    /// <param name="at">Where the copy is, or will be, before these rows.</param>
    private Stage StageRows(PulledRows pulled, CopyCursor? at)
    {
        Count(pulled.Rows);
        IsSourceInUse = sourceAt != LogIndex.Zero && pulled.At > sourceAt;
        sourceAt = pulled.At;
        var since = at?.Since ?? pulled.At;
        var next = pulled.IsEnd
            ? CopyCursor.ChangesFrom(since)
            : new CopyCursor(CopyPhase.Rows, since, LogIndex.Zero, pulled.Rows[^1].Key);
        return new Stage(shard, number, at, With(pulled.Rows, at, next), pulled.Rows, SessionsFrom: null);
    }

    private HandOffCommand? Take(PulledChanges pulled, MonotonicTime now)
    {
        var next = With(pulled.Rows, cursor, pulled.IsEnd
            ? CopyCursor.ChangesFrom(pulled.Until)
            : new CopyCursor(CopyPhase.Changes, pulled.Since, pulled.Until, pulled.Rows[^1].Key));
        lag = pulled.At.Value - (pulled.IsEnd ? pulled.Until : pulled.Since).Value;
        if (pulled.Manifest is { } manifest)
        {
            whole = (manifest, next);
        }

        if (!next.Equals(cursor))
        {
            return new Stage(shard, number, cursor, next, pulled.Rows, pulled.SessionsFrom);
        }

        if (whole is not null)
        {
            return IsAnnounced ? Wait(now) : new Install(shard, number, whole.Value.Manifest);
        }

        return Wait(now);
    }

    /// <summary>The source serves on, and there is nothing new.</summary>
    private HandOffCommand? Wait(MonotonicTime now)
    {
        Attempt.Succeed(now, TakePause());
        return null;
    }

    /// <summary>Ends an attempt that has not moved the cursor, and lets the next one begin at once.</summary>
    private HandOffCommand? GoOn(MonotonicTime now)
    {
        Attempt.Succeed(now);
        return null;
    }

    /// <summary>The time between two looks at the changes of a source that still serves the shard.</summary>
    private TimeSpan TakePause()
    {
        if (IsAnnounced)
        {
            return options.ChangesPause;
        }

        return ++eagerQuestions <= EagerQuestionsMax ? TimeSpan.Zero : options.RetryPause;
    }

    /// <summary>With the last change for watchers that is copied once these rows are.</summary>
    private static CopyCursor With(ImmutableArray<StagedRow> copied, CopyCursor? before, CopyCursor next) =>
        next with { Changed = (copied.IsEmpty ? null : StoreKeys.ChangesOf(copied[^1].Key.Span)) ?? before?.Changed ?? default };

    /// <summary>An answer to an earlier question says so.</summary>
    private bool Asked(PulledRows pulled) =>
        cursor is null or { Phase: CopyPhase.Rows }
        && pulled.Since == (cursor?.Since ?? LogIndex.Zero)
        && pulled.After.Span.SequenceEqual(cursor is null ? [] : cursor.After.Span)
        && (pulled.IsEnd || !pulled.Rows.IsEmpty);

    private bool Asked(PulledChanges pulled) =>
        cursor is { Phase: CopyPhase.Changes }
        && pulled.Since == cursor.Since
        && pulled.After.Span.SequenceEqual(cursor.After.Span)
        && (cursor.Until == LogIndex.Zero || pulled.Until == cursor.Until)
        && (pulled.IsEnd || (!pulled.Rows.IsEmpty && pulled.Until > pulled.Since));

    private void Count(ImmutableArray<StagedRow> pulled)
    {
        rows += pulled.Length;
        bytes += pulled.Sum(row => (long)row.SizeInList);
    }
}
