using System.Collections.Immutable;
using System.Text;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Collections;
using ShardedKv.Raft;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Clients;
using ShardedKv.Simulation.Nodes;
using ShardedKv.Simulation.Reports;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Collections;

/// <summary>Sends the requests of a collection with local indexes: puts, transactions, lookups, and changes of the
/// definition. Some writers lack the index, and some use an outdated definition.</summary>
/// <remarks>The typed methods pause by the real clock, so this builds their requests with the same formats.</remarks>
internal sealed class CollectionLoad(World world, TimeSpan thinkMax)
{
    private const int Writers = 2;
    private const int Readers = 3;

    private static readonly CollectionKeys Keys = new(Key.FromText("things"));
    private static readonly Key[] Ids = [.. "a a\0 ab b c d 1 10 11 2".Split(' ').Select(Key.FromText)];

    private readonly SeededRandom _random = world.Source("collection");
    private readonly CollectionModel _model = new(Ids);

    /// <summary>Those that are known to be stored, the oldest first, with the time from which that is known.</summary>
    private readonly List<(StoredCollection Definition, TimeSpan KnownAt)> _definitions = [];

    /// <summary>The highest version to which a fence may have been raised, and that to which all were.</summary>
    private (long Asked, long Raised) _fences;
    private StoredCollection _newest = new(1, [ModelQuery.Tags, ModelQuery.Rank]) { Layout = CollectionLayout.Local };
    private int _writes;

    /// <summary>What the last pages have shown. An index build would replace these values unless they have changed.
    /// </summary>
    private readonly List<(Key Id, ModelValue Value, Revision Revision)> _seen = [];

    private readonly LocalReader _local = new(world);

    /// <summary>Lookups that were answered with a page or a count.</summary>
    public long Lookups { get; private set; }

    public void Begin()
    {
        Define();
        Array.ForEach([.. Enumerable.Repeat(Write, Writers), .. Enumerable.Repeat(() => LookUp(null), Readers)], Later);
    }

    private static void Must(bool condition, string sentence)
    {
        if (!condition)
        {
            throw new PropertyViolation(Property.Collection, sentence);
        }
    }

    private void Later(Action step) => world.Time.After(_random.UpTo(thinkMax) + TimeSpan.FromMilliseconds(1), () =>
    {
        if (world.TakesLoad)
        {
            step();
        }
    });

    private void Ask(KvRequest request, Action<KvReply> then, bool mayGiveUp = false)
    {
        var deadline = mayGiveUp && _random.Chance(10)
            ? _random.UpTo(TimeSpan.FromMilliseconds(60)) + TimeSpan.FromMilliseconds(1)
            : world.Scenario.Load.Deadline;
        world.Trace.Line("collection", $"asks {MessageText.Of(request)}");
        _random.Pick(world.Regions).Accept(new ClientCall(new Call(0, request, 0, world.Time.Now), Told), deadline);

        void Told(KvReply reply)
        {
            world.Trace.Line("collection", $"is told {MessageText.Of(reply)}");
            then(reply);
        }
    }

    /// <summary>Each change is made only once, because a repeat could arrive late and give it another revision.
    /// </summary>
    private void Define()
    {
        var next = _newest = _newest.WithVersionAbove(0);
        Ask(new Transaction([], [new Put(Keys.Definition(0), next.Encode())], []), reply =>
        {
            if (reply is TransactionDone { Replies: [Done done] })
            {
                _definitions.Add((next with { Revision = done.Revision }, world.Time.Now));
                Raise(next.Version);
            }
            else
            {
                Later(Define);
            }
        });
    }

    private void Raise(long version)
    {
        _fences.Asked = version;
        Ask(VersionFence.RaiseAll(Keys.Name, version), reply =>
        {
            if (reply is not Done)
            {
                Later(() => Raise(version));
                return;
            }

            // A process that has read an older definition tries to raise the fences to that.
            _fences.Raised = version;
            if (_definitions is [.., var (older, _), _] && _random.Chance(50))
            {
                Ask(VersionFence.RaiseAll(Keys.Name, older.Version), late =>
                    Must(late is not Done, "a fence was lowered"));
            }

            world.Time.After(_random.UpTo(thinkMax * 30), () => Later(Define));
        });
    }

    private StoredCollection? AnyDefinition() =>
        _definitions is [] ? null : _definitions[^Math.Min(_definitions.Count, _random.Chance(10) ? 2 : 1)].Definition;

    private void Write()
    {
        if (AnyDefinition() is not { } definition)
        {
            Later(Write);
            return;
        }

        var (ids, raised) = (_random.Shuffled(Ids).Take(_random.Pick([1, 1, 2, 3])).ToList(), _fences.Raised);
        if (_random.Chance(15))
        {
            // Each put of this request takes effect by itself.
            var writes = ids.ConvertAll(_ => new ModelWrite(++_writes, world.Time.Now));
            Ask(new PutMany([.. ids.Zip(writes, (id, own) => PutOf(id, own, definition))]), ToldOfEach, mayGiveUp: true);
            return;

            void ToldOfEach(KvReply reply)
            {
                foreach (var (place, own) in writes.Index())
                {
                    Judge(own, (reply as ManyAnswered)?.Replies[place] ?? reply, hasPut: true);
                }

                Later(Write);
            }
        }

        var write = new ModelWrite(++_writes, world.Time.Now);
        if (_seen is not [] && _random.Chance(15))
        {
            var (seenId, seenValue, revision) = _random.Pick(_seen);
            Ask(PutOf(seenId, write, definition, revision), reply =>
            {
                Must(reply is not Done
                    || _model.MayHave(seenId, seenValue, write.SentAt), "a put has replaced another revision");
                Judge(write, reply, hasPut: true, isConditional: true);
                Later(Write);
            });
            return;
        }

        ImmutableArray<KvRequest> changes = [.. ids.Select(id => ChangeOf(id, write, definition))];
        KvRequest request = changes is [Put only] && _random.Chance(80)
            ? only
            : new Transaction([], changes, []) { OutcomeOnly = _random.Chance(70) };
        Ask(request, Told, mayGiveUp: true);

        void Told(KvReply reply)
        {
            Judge(write, reply, changes.OfType<Put>().Any());
            Later(Write);
        }

        void Judge(ModelWrite sent, KvReply reply, bool hasPut, bool isConditional = false)
        {
            var why = reply as Rejected ?? (reply as TransactionRefused)?.Why;
            if (reply is Done or TransactionDone)
            {
                sent.KnownAt ??= world.Time.Now;
                Must(definition.Version >= raised || !hasPut, "a value has passed a higher fence");
            }
            else if (reply is not OutcomeUnknown)
            {
                Must(sent.KnownAt is null, $"write {sent.Number} was seen, but is answered {reply}");
                Must(why?.Reason != RejectReason.Malformed, $"write {sent.Number} is answered {reply}");
                sent.HasFailed = true;
                Must(
                    why?.Reason != RejectReason.CollectionChanged || definition.Version != raised
                        || _fences.Asked != raised || isConditional,
                    "a value was refused although all fences have its version");
            }
        }
    }

    private KvRequest ChangeOf(Key id, ModelWrite write, StoredCollection definition)
    {
        if (_random.Chance(15))
        {
            _model.Sent(id, new(write, null));
            return new Delete(Keys.Value(id.Span));
        }

        return PutOf(id, write, definition);
    }

    private Put PutOf(Key id, ModelWrite write, StoredCollection definition, Revision replaces = default)
    {
        // Long stretches without an uncovered value let the replicas remember that there is none.
        var fields = definition.Indexes.Where(_ => !_random.Chance(write.Number / 8 % 2 * 15)).ToDictionary(
            index => index,
            index => string.Concat(_random.Shuffled([.. ModelQuery.Letters])
                .Take(_random.Pick<int>(index.HasSeveral ? [0, 1, 1, 2, 3] : [0, 1, 1, 1]))));
        _model.Sent(id, new(write, fields));
        var value = definition.ValueOf(
            id, Encoding.ASCII.GetBytes($"{write.Number}"),
            [.. fields.Select(one => new IndexFields(one.Key, [.. one.Value.Select(ModelQuery.FieldOf)]))]);
        return new Put(Keys.Value(id.Span), (value with { Replaces = replaces.Value }).Encode());
    }

    /// <param name="next">The next page of the last lookup, or null to begin a new one.</param>
    private void LookUp((ModelQuery Query, Lookup Lookup)? next)
    {
        if (AnyDefinition() is not { } definition)
        {
            Later(() => LookUp(null));
            return;
        }

        var ((query, lookup), began) = (next ?? AnyLookup(definition), world.Time.Now);
        if (lookup.Tier is ReadTier.LinearizableTier)
        {
            _local.LookUp(lookup, page => Judge(query, lookup, page, began));
        }

        // The last release asks for one range as a scan.
        var isScan = lookup is { Query.IsPlain: true, Offset: 0 } && _random.Chance(50);
        Ask(isScan ? LookupRange.ScanOf(lookup) : lookup, reply =>
        {
            var page = (isScan ? LookupRange.ToLookedUp(lookup, reply) : reply) as LookedUp;
            if (page is not null)
            {
                Judge(query, lookup, page, began);
            }
            else if (reply is Rejected { Reason: not RejectReason.FeatureLevel })
            {
                var mayBeOutdated = _definitions[^1].Definition.Revision != lookup.Definition
                    || _definitions.Count < _newest.Version >> 32;
                Must(
                    mayBeOutdated || (isScan && lookup.Content == ScanContent.Count
                        && _model.MayBeUncovered(query, lookup.Tier, began)),
                    $"a lookup was refused without a reason: {reply}");
            }

            Later(() => LookUp(page?.Next is { } last
                ? (query, lookup with { After = last, Offset = lookup.Offset - page.Skipped })
                : null));
        });
    }

    private void Judge(ModelQuery query, Lookup lookup, LookedUp page, TimeSpan began)
    {
        Lookups++;
        var isOutdated = _definitions.Exists(one => one.Definition.Revision > lookup.Definition && one.KnownAt < began);
        Must(!isOutdated || lookup.Tier is ReadTier.EventualTier, "a lookup by an outdated definition was answered");
        _seen.AddRange(_model.Judge(query, lookup, page, began, world.Time.Now));
        _seen.RemoveRange(0, Math.Max(0, _seen.Count - Ids.Length));
    }

    private (ModelQuery Query, Lookup Lookup) AnyLookup(StoredCollection definition)
    {
        var (query, isCount) = (ModelQuery.Any(_random), _random.Chance(15));
        return (query, new Lookup(Keys, definition.Revision, query.In(definition))
        {
            Content = isCount ? ScanContent.Count : ScanContent.Values,
            Offset = isCount ? 0 : _random.Pick([0, 0, 0, 1, 4, 7]),
            Limit = _random.Pick([1, 3, 25, 25, 500]),
            Tier = _random.Chance(15) ? ReadTier.Eventual : ReadTier.Linearizable,
        });
    }
}
