using System.Collections.Immutable;
using Google.Protobuf;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Formats;

/// <summary>Converts between domain records and the generated protobuf messages that several formats share.</summary>
internal static class Messages
{
    public static LimitsMessage Write(StoreLimits limits) => new()
    {
        KeyBytesMax = (uint)limits.KeyBytesMax,
        ValueBytesMax = (uint)limits.ValueBytesMax,
        SessionLifetimeMs = (long)limits.SessionLifetime.TotalMilliseconds,
        SessionRepliesMax = (uint)limits.SessionRepliesMax,
        SessionsMax = (uint)limits.SessionsMax,
        Hashing = (uint)limits.Hashing,
    };

    public static StoreLimits Read(LimitsMessage? message)
    {
        if (message is null)
        {
            throw new CoreFormatException("the limits are missing");
        }

        var limits = new StoreLimits((int)message.KeyBytesMax, (int)message.ValueBytesMax)
        {
            SessionLifetime = TimeSpan.FromMilliseconds(message.SessionLifetimeMs),
            SessionRepliesMax = (int)message.SessionRepliesMax,
            SessionsMax = (int)message.SessionsMax,
            Hashing = (KeyHashing)message.Hashing,
        };
        try
        {
            limits.Check();
        }
        catch (ArgumentOutOfRangeException e)
        {
            throw new CoreFormatException(e.Message, e);
        }

        return limits;
    }

    public static ShardAssignmentMessage Write(ShardAssignment shard) => new()
    {
        First = shard.Range.First,
        End = shard.Range.End,
        Shard = shard.Shard.Value,
        Group = shard.Group.Value,
    };

    public static ImmutableArray<ShardAssignment> Read(IEnumerable<ShardAssignmentMessage> shards) =>
    [
        .. shards.Select(shard => new ShardAssignment(
            new RoutingRange(shard.First, shard.End), new ShardId(shard.Shard), new GroupId(shard.Group))),
    ];

    public static ConfigurationMessage Write(Configuration configuration)
    {
        var message = new ConfigurationMessage { Number = configuration.Number.Value, Epoch = configuration.Epoch };
        message.Shards.AddRange(configuration.Shards.Select(Write));
        return message;
    }

    public static Configuration Read(ConfigurationMessage? message) => message is null
        ? throw new CoreFormatException("the configuration is missing")
        : SharedConfiguration.Of(
            new Configuration(new ConfigNumber(message.Number), message.Epoch, Read(message.Shards)));

    public static NodeMessage Write(NodeRecord node) => new()
    {
        Name = node.Name.Value,
        Incarnation = Ids.Write(node.Incarnation.Value),
        Address = node.Address,
        HttpAddress = node.HttpAddress,
        Zone = node.Zone,
        LinkAddress = node.LinkAddress,
        ReadOnly = node.IsReadOnly,
        Temporary = node.IsTemporary,
    };

    public static NodeRecord Read(NodeMessage message) => new(
        new NodeName(message.Name), new DirectoryId(Ids.Read(message.Incarnation)), message.Address,
        message.HttpAddress)
    {
        Zone = message.Zone,
        LinkAddress = message.LinkAddress,
        IsReadOnly = message.ReadOnly,
        IsTemporary = message.Temporary,
    };

    /// <summary>Encodes a feature level. The first level becomes 0, which protobuf omits, so a cluster at that level
    /// writes the same bytes as versions without this field.</summary>
    public static uint WriteLevel(int level) => level == FeatureLevels.First ? 0 : (uint)level;

    public static int ReadLevel(uint level) => level == 0 ? FeatureLevels.First : (int)level;

    /// <summary>Parses a whole message, and reports invalid bytes as a <see cref="CoreFormatException"/>.</summary>
    public static T Parse<T>(MessageParser<T> parser, ReadOnlyMemory<byte> bytes)
        where T : IMessage<T>
    {
        try
        {
            return parser.ParseFrom(bytes.Span);
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new CoreFormatException($"the bytes are not a valid {typeof(T).Name}: {e.Message}", e);
        }
    }

    public static void CheckFormat(uint format, string what)
    {
        if (format != 1)
        {
            throw new CoreFormatException($"{what} has format {format}, but this version reads only format 1");
        }
    }
}
