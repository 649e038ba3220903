using System.Globalization;
using ShardedKv.Backups.Targets;

namespace ShardedKv.Backups.Points;

/// <summary>Records in the target under which <c>keep-for</c> one cluster's points were taken, so that no process with
/// a shorter setting deletes them early. The methods block, and throw <see cref="BackupException"/>.</summary>
/// <remarks>
/// <para>Each change of the setting leaves an empty file, whose name says everything. So one listing gives the
/// retention of all points, also of those that are damaged or have another key, and no writer replaces another's file.
/// </para>
/// <para>A term covers the points that were taken until the next one began. That includes all earlier points, because
/// a raised retention is meant for those too.</para>
/// </remarks>
internal sealed class Retention
{
    /// <summary>For points from before the first record. It is the default of <c>keep-for</c>.</summary>
    public static readonly TimeSpan Unrecorded = TimeSpan.FromDays(7);

    private readonly IBackupTarget _target;
    private readonly string _folder;
    private readonly CancellationToken _cancellation;
    private readonly List<string> _names;

    /// <summary>The oldest first. The first has the number 0, and may have no file.</summary>
    private readonly List<Term> _terms;

    public Retention(IBackupTarget target, Guid cluster, CancellationToken cancellation)
    {
        (_target, _folder, _cancellation) = (target, FolderOf(cluster), cancellation);
        _names = [.. target.List(_folder, cancellation).Select(file => file.Name[_folder.Length..]).Distinct()];
        _terms =
            [.. _names.Select(Term.Parse).OfType<Term>().OrderBy(term => term.Number).ThenBy(term => term.KeepFor)];
        if (_terms is not [{ Number: 0 }, ..])
        {
            _terms.Insert(0, new Term(0, TimeSpan.Zero, Unrecorded) { IsAssumed = true });
        }
    }

    public static string FolderOf(Guid cluster) => $"{LifeSigns.Folder}{cluster}.keep/";

    /// <summary>How long a point must be kept at least. It is never longer for a later point.</summary>
    public TimeSpan Of(PointName point) => _terms.Skip(PlaceOf(point)).Max(term => term.KeepFor);

    /// <summary>Makes sure that the next point is covered by this retention. Call it before that point is taken.
    /// </summary>
    /// <param name="newest">Null if the cluster has no point.</param>
    public void Record(TimeSpan keepFor, PointName? newest)
    {
        // The clock goes back if the newest points are deleted.
        var (last, clock) = (_terms[^1], newest?.Clock ?? TimeSpan.Zero);
        if (last.IsAssumed && newest is null)
        {
            _terms[0] = Write(new Term(0, TimeSpan.Zero, Rounded(keepFor)));
        }
        else if (last.IsAssumed || last.KeepFor != Rounded(keepFor) || clock < last.After)
        {
            _terms.Add(Write(new Term(last.Number + 1, clock, Rounded(keepFor))));
        }
    }

    /// <summary>Says for an operator that no point needs to be kept for longer. It may be interrupted anywhere.
    /// </summary>
    public void Shorten(TimeSpan keepFor)
    {
        foreach (var (place, term) in _terms.Index().Where(one => one.Item.KeepFor > keepFor).ToList())
        {
            _terms[place] = Write(term with { KeepFor = Rounded(keepFor), IsAssumed = false });
            Delete(term.IsAssumed ? [] : [term.Name]);
        }
    }

    /// <summary>Deletes the records that cover no point any more, and what interrupted uploads have left. An upload
    /// that is still under way then fails, and the next attempt repeats it.</summary>
    /// <param name="oldest">Null deletes all records.</param>
    public void Forget(PointName? oldest) =>
        Delete([.. _names.Except(oldest is null ? [] : _terms.Skip(PlaceOf(oldest)).Select(term => term.Name))]);

    /// <summary>The names have whole milliseconds.</summary>
    private static TimeSpan Rounded(TimeSpan time) =>
        TimeSpan.FromMilliseconds((long)Math.Ceiling(time.TotalMilliseconds));

    /// <summary>Finds the term in which a point was taken.</summary>
    private int PlaceOf(PointName point) => Math.Max(0, _terms.FindLastIndex(term => term.After < point.Clock));

    private Term Write(Term term)
    {
        using var file = _target.Create(_folder + term.Name, _cancellation);
        file.Commit();
        return term;
    }

    private void Delete(List<string> names)
    {
        if (names.Count > 0)
        {
            _target.Delete(names.Select(name => _folder + name), _cancellation);
        }
    }

    /// <summary>A time in which the cluster had one setting.</summary>
    /// <param name="After">The <see cref="PointName.Clock"/> of the newest point when it began.</param>
    private sealed record Term(int Number, TimeSpan After, TimeSpan KeepFor)
    {
        /// <summary>It has no file, and stands for what earlier versions did not record.</summary>
        public bool IsAssumed { get; init; }

        public string Name => string.Create(
            CultureInfo.InvariantCulture,
            $"{Number}.after.{(long)After.TotalMilliseconds}.for.{(long)KeepFor.TotalMilliseconds}");

        /// <returns>Null for any other file.</returns>
        public static Term? Parse(string name) =>
            name.Split('.') is [var numberText, _, var afterText, _, var keepText]
            && int.TryParse(numberText, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            && TimeOf(afterText) is { } after && TimeOf(keepText) is { } keepFor
            && new Term(number, after, keepFor) is var term && term.Name == name
                ? term
                : null;

        private static TimeSpan? TimeOf(string text) =>
            long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var milliseconds)
            && milliseconds <= TimeSpan.MaxValue.Ticks / TimeSpan.TicksPerMillisecond
                ? TimeSpan.FromMilliseconds(milliseconds)
                : null;
    }
}
