using System.Globalization;
using System.Text;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Wire;

namespace ShardedKv.Simulation.Entities;

/// <summary>A persistence ID with its keys and its model.</summary>
internal sealed class Entity(string id, PartitionLayout partition)
{
    /// <summary>A field that a shard reads in none of the plugin's rows.</summary>
    private const int NameField = 15;

    public byte[] Id { get; } = Encoding.UTF8.GetBytes(id);

    public PartitionLayout Partition => partition;

    public Key Tip { get; } = Key.Of(partition.Tip);

    public Key Head => Key.Of(partition.Head(Id));

    public EntityModel Model { get; } = new(id);

    /// <summary>Asks for the newest snapshot, or for none, and for all events after that.</summary>
    public RecoverEntity Recovery(bool wantsSnapshot) => new(
        Tip,
        new EntityQuery(Id, 1, long.MaxValue, wantsSnapshot ? new(0, long.MaxValue, 0, long.MaxValue) : null).Encode());

    public static PartitionLayout PartitionOf(int number) => new(Encoding.UTF8.GetBytes($"journal{{{number}}}"));

    /// <summary>The value of a row, and the pointer to it.</summary>
    public static byte[] ContentOf(long name)
    {
        var content = new byte[WireWriter.SizeOfNumber(name)];
        new WireWriter(content).Number(NameField, name);
        return content;
    }

    public static long NameIn(ReadOnlyMemory<byte> content) => new WireFields(content).Number(NameField);

    public Key KeyOf(ModelRow row) =>
        Key.Of(row.IsSnapshot ? partition.Snapshot(Id, row.Number) : partition.Events(Id, row.Number));

    public ModelRow RowOf(EntityRow stored)
    {
        var row = Model.Rows.Find(row => row.Name == NameIn(stored.Value));
        Model.Must(row?.Number == stored.Number, $"the row at {stored.Number} was never written there");
        return row!;
    }

    public override string ToString() => id;
}
