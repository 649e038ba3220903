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
    private const int Readers = 2;

    private static readonly CollectionKeys Keys = new(Key.FromText("things"));
    private static readonly StoredIndex Index = new(7, "tags", "several text", IsComplete: true);
    private static readonly Key[] Ids = [.. "a a\0 ab b c d 1 10 11 2".Split(' ').Select(Key.FromText)];
    private static readonly Key[] Fields = [.. "pqrst".Select(letter => Key.Of(FieldEncoding.Encode($"{letter}")!))];

    private readonly SeededRandom _random = world.Source("collection");
    private readonly CollectionModel _model = new(Ids);

    /// <summary>Those that are known to be stored, the oldest first, with the time from which that is known.</summary>
    private readonly List<(StoredCollection Definition, TimeSpan KnownAt)> _definitions = [];

    /// <summary>The highest version to which a fence may have been raised, and that to which all were.</summary>
    private (long Asked, long Raised) _fences;
    private StoredCollection _newest = new(1, [Index]) { Layout = CollectionLayout.Local };
    private int _writes;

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
        ImmutableArray<KvRequest> changes = [.. ids.Select(id => ChangeOf(id, write, definition))];
        var request = changes is [Put only] && _random.Chance(80) ? only : (KvRequest)new Transaction([], changes, []);
        Ask(request, Told, mayGiveUp: true);

        void Told(KvReply reply)
        {
            Judge(write, reply, changes.OfType<Put>().Any());
            Later(Write);
        }

        void Judge(ModelWrite sent, KvReply reply, bool hasPut)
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
                        || _fences.Asked != raised,
                    "a value was refused although all fences have its version");
            }
        }
    }

    private KvRequest ChangeOf(Key id, ModelWrite write, StoredCollection definition)
    {
        if (_random.Chance(15))
        {
            _model.Sent(id, new(write, []));
            return new Delete(Keys.Value(id.Span));
        }

        return PutOf(id, write, definition);
    }

    private Put PutOf(Key id, ModelWrite write, StoredCollection definition)
    {
        // Long stretches without an uncovered value let the replicas remember that there is none.
        Key[]? fields = _random.Chance(write.Number / 8 % 2 * 20)
            ? null
            : [.. _random.Shuffled(Fields).Take(_random.Pick([0, 1, 1, 1, 2, 3]))];
        _model.Sent(id, new(write, fields));
        var payload = Encoding.ASCII.GetBytes($"{write.Number}");
        var value = definition.ValueOf(id, payload, fields is null ? [] : [new(Index, fields)]);
        return new Put(Keys.Value(id.Span), value.Encode());
    }

    /// <param name="next">The next page of the last lookup, or null to begin a new one.</param>
    private void LookUp(Scan? next)
    {
        if (AnyDefinition() is not { } definition)
        {
            Later(() => LookUp(null));
            return;
        }

        var (scan, began) = (next ?? AnyLookup(definition), world.Time.Now);
        var lookup = LookupRange.Of(scan)!;
        if (scan is { IsShortLookup: true, Tier: ReadTier.LinearizableTier })
        {
            LookUpAt(_random.Pick(world.Nodes), scan, page => Judge(lookup, scan, page, began));
        }

        Ask(scan, reply =>
        {
            if (reply is Scanned page)
            {
                Judge(lookup, scan, page, began);
            }
            else if (reply is Rejected { Reason: not RejectReason.FeatureLevel })
            {
                var mayBeOutdated = _definitions[^1].Definition.Revision != lookup.Definition
                    || _definitions.Count < _newest.Version >> 32;
                Must(
                    mayBeOutdated || (scan.Content == ScanContent.Count && _model.MayBeUncovered(scan, began)),
                    $"a lookup was refused without a reason: {reply}");
            }

            Later(() => LookUp(reply is Scanned { Next: { } last } ? scan with { After = last } : null));
        });
    }

    /// <summary>Does what a node with a replica of every group does for its own callers.</summary>
    /// <param name="found">Not called if the node would leave the lookup to its region.</param>
    private void LookUpAt(SimulatedNode node, Scan scan, Action<Scanned> found)
    {
        if (node is not { IsUp: true, IsPaused: false, Meta: { Configurations: [.., var configuration] } meta })
        {
            return;
        }

        var replicas = configuration.Shards.Select(shard => shard.Group).Distinct().Select(node.Find).ToList();
        var unconfirmed = replicas.Count;
        var round = new LookupRound(() =>
        {
            if (--unconfirmed == 0)
            {
                world.Time.After(_random.UpTo(TimeSpan.FromMilliseconds(20)), Read);
            }
        });
        replicas.ForEach(replica => replica?.Confirm(round));

        void Read()
        {
            if (replicas.Exists(replica => replica!.IsOver))
            {
                return;
            }

            IndexSource[] sources = [.. replicas.Select(replica => replica!.Machine.IndexSourceAt(replica.Disk.Store))];
            if (new LocalLookups(sources, configuration, meta.Limits.Hashing).Read(scan) is { } page)
            {
                world.Trace.Line("collection", $"reads {MessageText.Of(page)} at {node.Name}");
                found(page);
            }
        }
    }

    private void Judge(LookupRange lookup, Scan scan, Scanned page, TimeSpan began)
    {
        Lookups++;
        var isOutdated = _definitions.Exists(one => one.Definition.Revision > lookup.Definition && one.KnownAt < began);
        Must(!isOutdated || scan.Tier is ReadTier.EventualTier, "a lookup by an outdated definition was answered");
        if (scan.Content == ScanContent.Count)
        {
            _model.Counted(lookup, scan, page.Count, began);
        }
        else
        {
            _model.Listed(lookup, scan, page, began, world.Time.Now);
        }
    }

    private Scan AnyLookup(StoredCollection definition)
    {
        var first = _random.Next(Fields.Length);
        var last = Fields[first + _random.Next(Fields.Length - first)].Span.ToArray();
        var range = new LookupRange(Keys, definition.Revision, Index.Number)
            .Between(
                _random.Chance(40) ? [] : Fields[first].Span, _random.Chance(40) ? null : FieldEncoding.Behind(last));
        return new Scan(range)
        {
            Content = _random.Chance(15) ? ScanContent.Count : ScanContent.Values,
            Descending = _random.Chance(50),
            Limit = _random.Pick([1, 3, 25, 25, 500]),
            Tier = _random.Chance(15) ? ReadTier.Eventual : ReadTier.Linearizable,
        };
    }
}
