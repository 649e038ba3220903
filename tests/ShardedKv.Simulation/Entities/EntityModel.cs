using ShardedKv.Simulation.Checks;

namespace ShardedKv.Simulation.Entities;

/// <summary>Something that takes effect at one moment between its sending and the time at which a client knew of it.
/// </summary>
internal class Step(TimeSpan sentAt)
{
    public TimeSpan SentAt => sentAt;

    public TimeSpan? KnownAt { get; set; }

    /// <summary>Its sender knows that it has had no effect.</summary>
    public bool HasFailed { get; set; }

    /// <summary>Whether it may have taken effect between two times.</summary>
    public bool MayLieIn(TimeSpan from, TimeSpan to) => !HasFailed && SentAt <= to && !(KnownAt < from);
}

/// <summary>A row of events, or a snapshot.</summary>
/// <param name="name">Is unique, and is stored as the row's content.</param>
/// <param name="parent">The last events that its writer knew of, or null if it knew of none.</param>
internal sealed class ModelRow(int name, ModelRow? parent, long number, bool isSnapshot, TimeSpan sentAt)
    : Step(sentAt)
{
    public int Name => name;

    public ModelRow? Parent => parent;

    public long Number => number;

    public bool IsSnapshot => isSnapshot;

    /// <summary>The rows of events up to and with this one, the oldest first.</summary>
    public IEnumerable<ModelRow> Line => (parent?.Line ?? []).Concat(isSnapshot ? [] : [this]);

    public override string ToString() => $"row {name}";
}

/// <summary>Judges what clients see of one entity, from the times at which its changes were sent and became known.
/// </summary>
/// <remarks>Each row names the events before it. So the stored events must be one line of that tree, and only an
/// erasure lets another line begin.</remarks>
internal sealed class EntityModel(string id)
{
    public List<ModelRow> Rows { get; } = [];

    /// <summary>The ends of lives, and the restores into the entity's shard.</summary>
    public List<Step> Fencings { get; } = [];

    public List<Step> Erasures { get; } = [];

    /// <summary>Of snapshots.</summary>
    public List<Step> Deletions { get; } = [];

    public void Must(bool condition, string sentence)
    {
        if (!condition)
        {
            throw new PropertyViolation(Property.Entity, $"'{id}': {sentence}");
        }
    }

    /// <summary>A row was acknowledged or read.</summary>
    public void Stored(ModelRow row, TimeSpan now)
    {
        Must(!row.HasFailed, $"{row} is stored, although it was refused");
        foreach (var one in row.Line.Append(row))
        {
            one.KnownAt ??= now;
        }

        var rival = Rows.Find(other => other is { KnownAt: not null, IsSnapshot: false } && !row.IsSnapshot
            && other != row && other.Parent == row.Parent && (row.Parent is not null || !MayBeErased(row, other)));
        Must(rival is null, $"{row} and {rival} both continue {row.Parent}");
    }

    /// <summary>Judges a recovery that wanted all events, or the newest snapshot and those after it.</summary>
    /// <param name="highest">Null if it has found no entity.</param>
    /// <returns>The last row of events.</returns>
    public ModelRow? Recovered(
        long? highest, bool wantsSnapshot, ModelRow? snapshot, ModelRow[] events, TimeSpan began, TimeSpan now)
    {
        var last = events.LastOrDefault() ?? snapshot?.Parent;
        ModelRow[] line = [.. last?.Line ?? []];
        Must((highest ?? 0) == (last?.Number ?? 0), $"the head has {highest}, and the last events are {last}");
        Must(
            line.SequenceEqual([.. snapshot?.Line ?? [], .. events]),
            $"the events {string.Join(", ", events.AsEnumerable())} do not continue the snapshot {snapshot}");
        foreach (var row in events.Append(snapshot).OfType<ModelRow>())
        {
            Must(
                !Erasures.Exists(erasure => row.KnownAt < erasure.SentAt && erasure.KnownAt < began),
                $"{row} is back after an erasure");
            Stored(row, now);
        }

        foreach (var row in Rows.Where(row => row.KnownAt < began && !Any(Erasures, row.SentAt, now)))
        {
            Must(
                row.IsSnapshot
                    ? highest is not null
                        && (!wantsSnapshot || snapshot?.Number >= row.Number || Any(Deletions, row.SentAt, now))
                    : line.Contains(row),
                $"a recovery lacks {row}");
        }

        return last;
    }

    /// <summary>An actor's write or deletion has been accepted.</summary>
    /// <param name="existedAt">When the actor had both recovered and known that the entity exists. Null if it has
    /// never known that.</param>
    public void Admitted(Step change, TimeSpan? existedAt) => Must(
        !Fencings.Exists(fencing => existedAt < fencing.SentAt && fencing.KnownAt < change.SentAt),
        "an actor has changed it after it was fenced");

    /// <param name="recovery">When the actor's recovery was sent.</param>
    /// <param name="hasRivals">Whether another actor may have created the entity.</param>
    public void Fenced(TimeSpan recovery, bool hasRivals, TimeSpan now) => Must(
        hasRivals || Any(Fencings, recovery, now) || Any(Erasures, recovery, now),
        "an actor was fenced without a reason");

    public void Behind(ModelRow row) => Must(
        Rows.Exists(other =>
            other is { HasFailed: false, IsSnapshot: false } && other != row && other.Parent == row.Parent),
        $"{row} was refused, although nobody else has continued {row.Parent}");

    private static bool Any(List<Step> steps, TimeSpan from, TimeSpan to) =>
        steps.Exists(step => step.MayLieIn(from, to));

    private bool MayBeErased(ModelRow one, ModelRow other) =>
        Any(Erasures, one.SentAt, other.KnownAt!.Value) || Any(Erasures, other.SentAt, one.KnownAt!.Value);
}
