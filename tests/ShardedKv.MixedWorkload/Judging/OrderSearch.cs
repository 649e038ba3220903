using System.Text;
using ShardedKv.Core.Requests;
using ShardedKv.Linearizability.Checking;
using ShardedKv.MixedWorkload.Histories;
using ShardedKv.MixedWorkload.Model;

namespace ShardedKv.MixedWorkload.Judging;

/// <summary>
/// Searches for one order of all steps, each between its two times, in which the model gives every reply and makes
/// every change that watches reported.
/// </summary>
/// <remarks>
/// This is a depth-first search that remembers where it has been, like <see cref="Checker"/>. It differs in three ways
/// that keep it short: keys may expire between steps; a step that changes nothing is taken as soon as it fits; and a
/// write with an unknown outcome is taken only where it makes the next reported change.
/// </remarks>
internal sealed class OrderSearch
{
    private readonly WorkloadOptions _options;
    private readonly ChangeLog _log;

    // Steps with a reply come first, in the order of their ends.
    private readonly Step[] _steps;
    private readonly int _answered;
    private readonly HashSet<Position> _visited = [];
    private long _tried;

    public OrderSearch(WorkloadOptions options, ChangeLog log, IEnumerable<Step> steps)
    {
        (_options, _log) = (options, log);

        // A request that lost its lock has done nothing. Whether it was right to refuse it is for LockRules.
        _steps = [.. steps.Where(step => !Outcomes.IsLockLost(step.Reply)).OrderBy(step => step.End)];
        _answered = _steps.Count(step => step.Reply is not null);
    }

    public (Verdict Verdict, string Explanation) Run()
    {
        var ranges = _steps.Max(step => step.PartOf?.Number + 1) ?? 0;
        var furthest = new Position(new KeyState[_log.Keys.Count], new bool[_steps.Length], new RangeProgress[ranges]);
        var path = new Stack<IEnumerator<Position>>([Enumerable.Repeat(furthest, 1).GetEnumerator()]);
        while (path.TryPeek(out var choices))
        {
            if (_tried > _options.SearchStepsMax)
            {
                return (Verdict.Unknown, $"The search gave up after {_tried} steps. {Explain(furthest)}");
            }

            if (!choices.MoveNext())
            {
                path.Pop().Dispose();
                continue;
            }

            var position = TakeReads(choices.Current);
            if (position.FirstOpen >= _answered)
            {
                return (Verdict.Ok, "");
            }

            if (_visited.Add(position))
            {
                furthest = position.FirstOpen >= furthest.FirstOpen ? position : furthest;
                path.Push(Successors(position).GetEnumerator());
            }
        }

        return (Verdict.Illegal, $"No order of the requests explains their replies. {Explain(furthest)}");
    }

    /// <summary>The steps that can be next: those sent before the earliest end of a step that is still open.</summary>
    private IEnumerable<int> Candidates(Position position)
    {
        var horizon = _steps[position.FirstOpen].End;
        for (var number = position.FirstOpen; number < _steps.Length; number++)
        {
            if (!position.Taken[number] && _steps[number].Sent <= horizon)
            {
                yield return number;
            }
        }
    }

    /// <summary>Taking a step that fits and changes nothing rules out no order, so it is not a choice.</summary>
    private Position TakeReads(Position position)
    {
        for (var first = -1; first != position.FirstOpen && position.FirstOpen < _answered;)
        {
            first = position.FirstOpen;
            foreach (var number in Candidates(position).TakeWhile(number => number < _answered))
            {
                if (_steps[number].PartOf is { } range)
                {
                    position = PassInRange(position, number, range);
                }
                else if (!HidesWrites(_steps[number])
                    && ReferenceEquals(Apply(_steps[number], position.Keys), position.Keys))
                {
                    position = position.After(number, position.Keys);
                }
            }
        }

        return position;
    }

    /// <summary>Such a step may change nothing at one moment and something at another, and fit both.</summary>
    private static bool HidesWrites(Step step) =>
        step is { Request: Transaction { OutcomeOnly: true } transaction, Reply: TransactionDone done }
        && (done.Conflict is null ? transaction.Then : transaction.Else).Any(operation => operation.IsWrite);

    private IEnumerable<Position> Successors(Position position)
    {
        foreach (var number in Candidates(position))
        {
            if (_steps[number].PartOf is { } range)
            {
                if (DeleteInRange(position, number, range) is { } next)
                {
                    yield return next;
                }
            }
            else if (Apply(_steps[number], position.Keys) is { } keys)
            {
                yield return position.After(number, keys);
            }
        }

        for (var place = 0; place < position.Keys.Length; place++)
        {
            if (StoreModel.Expire(_log, position.Keys, place, _steps[position.FirstOpen].End) is { } keys)
            {
                yield return new Position(keys, position.Taken, position.Ranges);
            }
        }
    }

    /// <returns>The position after the step has deleted its key; null if the key or the count does not allow it.
    /// </returns>
    private Position? DeleteInRange(Position position, int number, RangeCount range)
    {
        var progress = position.Ranges[range.Number];
        var delete = _steps[number] with { Reply = null };
        return progress.Deleted < range.Deleted && Apply(delete, position.Keys) is { } keys
            ? position.After(number, keys).With(range, progress with { Deleted = progress.Deleted + 1 })
            : null;
    }

    /// <summary>Notes when the step could pass over its key, and takes it once the range has deleted all that it
    /// reported. Until then it may still delete the key, so passing over it is never a choice.</summary>
    private Position PassInRange(Position position, int number, RangeCount range)
    {
        var (progress, place) = (position.Ranges[range.Number], _log.PlaceOf(_steps[number].Request.Key));
        var key = 1UL << place;
        if ((position.Keys[place].Value is null || !range.IsComplete) && (progress.Passed & key) == 0)
        {
            progress = progress with { Passed = progress.Passed | key };
            position = position.With(range, progress);
        }

        return progress.Deleted == range.Deleted && (progress.Passed & key) != 0
            ? position.After(number, position.Keys)
            : position;
    }

    /// <returns>The state after the step; null: the step does not fit here.</returns>
    private KeyState[]? Apply(Step step, KeyState[] keys)
    {
        _tried++;
        var model = new StoreModel(_options, _log, keys, step.Sent);
        var expected = model.Apply(step.Request, step.Reply);
        var fits = step.Reply is { } told
            ? ReplyMatch.Fits(step.Request, expected, told) && ShowsExpiry(step, keys)
            : model.HasWritten;
        return fits && model.AgreesWithWatches ? model.State : null;
    }

    /// <summary>A plain get says whether the key has a time to live.</summary>
    private bool ShowsExpiry(Step step, KeyState[] keys) =>
        step is not { Source: { ShowsExpiry: true, Request: Get { Holding: null } }, Reply: Found found }
        || found.ExpiresIn.HasValue == keys[_log.PlaceOf(step.Request.Key)].ExpiresFrom.HasValue;

    private string Explain(Position position)
    {
        var text = new StringBuilder("The longest order ends before the first of these requests:");
        foreach (var step in Candidates(position).Where(number => number < _answered).Select(number => _steps[number]))
        {
            var expected = new StoreModel(_options, _log, position.Keys, step.Sent).Apply(step.Request, step.Reply);
            text.Append("\n  ").Append(step.Source).Append("\n    the model answers ").Append(Wording.Of(expected));
        }

        foreach (var (place, key) in position.Keys.Index())
        {
            var next = _log.Find(place, key.Changes);
            text.Append("\n  ").Append(_log.Keys[place]).Append(" is ").Append(key).Append(", next is ").Append(next);
        }

        return text.ToString();
    }

    /// <param name="Passed">A bit for each key that a range delete could have passed over by now. A round has
    /// only a few keys.</param>
    /// <param name="Deleted">How many keys it has deleted.</param>
    private readonly record struct RangeProgress(ulong Passed, int Deleted);

    /// <summary>The state of the keys, and which steps have led to it.</summary>
    private sealed class Position(KeyState[] keys, bool[] taken, RangeProgress[] ranges) : IEquatable<Position>
    {
        public KeyState[] Keys => keys;

        public bool[] Taken => taken;

        public RangeProgress[] Ranges => ranges;

        public int FirstOpen { get; } = Array.IndexOf(taken, false) is >= 0 and var first ? first : taken.Length;

        public Position After(int step, KeyState[] next)
        {
            bool[] more = [.. taken];
            more[step] = true;
            return new Position(next, more, ranges);
        }

        public Position With(RangeCount range, RangeProgress progress)
        {
            RangeProgress[] next = [.. ranges];
            next[range.Number] = progress;
            return new Position(keys, taken, next);
        }

        public bool Equals(Position? other) =>
            other is not null && taken.AsSpan().SequenceEqual(other.Taken) && keys.AsSpan().SequenceEqual(other.Keys)
            && ranges.AsSpan().SequenceEqual(other.Ranges);

        public override bool Equals(object? obj) => Equals(obj as Position);

        public override int GetHashCode()
        {
            var hash = default(HashCode);
            hash.AddBytes(System.Runtime.InteropServices.MemoryMarshal.AsBytes(taken.AsSpan()));
            foreach (var key in keys)
            {
                hash.Add(key.Changes);
            }

            return hash.ToHashCode();
        }
    }
}
