using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Runtime.CompilerServices;
using System.Runtime.Serialization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using Akka.Actor;
using Akka.Persistence;
using Akka.Serialization;
using ShardedKv.Core.Values;

namespace ShardedKv.Persistence.Formats;

/// <summary>Writes and reads the types of an actor system's <see cref="KvEventTypes"/>.</summary>
/// <remarks>It is not one of Akka's serializers. A binding would also apply to messages, which members of the last
/// release could not read, and it could not wait for the feature level.</remarks>
internal sealed partial class NamedTypes
{
    public const int SerializerId = 7302;

    private static readonly ConditionalWeakTable<ExtendedActorSystem, NamedTypes> OfSystems = [];

    private readonly ExtendedActorSystem _system;
    private readonly FrozenDictionary<string, Type> _types;
    private readonly FrozenDictionary<string, Type> _formerClasses;
    private readonly Type[] _unchecked;
    private readonly ConcurrentDictionary<Type, bool> _checked = new();
    private readonly Lazy<JsonFormat> _json;

    private NamedTypes(ExtendedActorSystem system)
    {
        var given = system.Settings.Setup.Get<KvEventTypes>().GetOrElse(new());
        _system = system;
        (_types, Names) = (given.TypesByName.ToFrozenDictionary(), given.WrittenNames.ToFrozenDictionary());
        (_formerClasses, _unchecked) = (given.TypesByFormerClass.ToFrozenDictionary(), [.. given.UncheckedTypes]);
        _json = new(() => new(WithActors(given.JsonOptions), RoundTrip.AreSameActors));
    }

    /// <summary>The names under which types are written.</summary>
    public FrozenDictionary<Type, string> Names { get; }

    public static NamedTypes Of(ExtendedActorSystem system) => OfSystems.GetValue(system, static one => new(one));

    public bool IsChecked(Type type) => _checked.GetOrAdd(
        type,
        static (type, exempt) => !TypeState.IsUnchecked(type) && !Array.Exists(exempt, type.IsAssignableTo),
        _unchecked);

    /// <exception cref="NotSupportedException">It would not come back.</exception>
    public byte[] Write(object payload) => Serialization.WithTransport(
        _system,
        (Json: _json.Value, Payload: payload, IsChecked: IsChecked(payload.GetType())),
        static work => work.Json.WriteExactType(work.Payload, work.IsChecked));

    public object Read(string name, byte[] bytes) => _json.Value.Read(
        bytes,
        _types.GetValueOrDefault(name) ?? throw new SerializationException(
            $"This program has no type for the stored name '{name}'. Give it one with WithEventTypes."));

    /// <summary>Replaces the former classes in the JSON of Akka's default serializer with today's.</summary>
    public byte[] WithPresentClasses(byte[] json) => _formerClasses.Count == 0
        ? json
        : Encoding.UTF8.GetBytes(TypeProperty().Replace(
            Encoding.UTF8.GetString(json),
            property => ClassWithAssembly().Replace(
                property.Value,
                name => _formerClasses.GetValueOrDefault(name.Groups["class"].Value.Replace('+', '.')) is { } type
                    ? $"{type.FullName}{name.Groups["ranks"]}, {type.Assembly.GetName().Name}"
                    : name.Value)));

    /// <summary>It cannot match inside a text, because quotes are escaped there.</summary>
    [GeneratedRegex("""(?<=[{,]"\$type":")[^"]*""")]
    private static partial Regex TypeProperty();

    /// <summary>A class stands first, or in brackets as an argument of a generic one.</summary>
    [GeneratedRegex(@"(?<=^|\[)(?<class>[^\[\],]+)(?<ranks>(\[,*\])*), [^\[\]]+")]
    private static partial Regex ClassWithAssembly();

    private JsonSerializerOptions WithActors(JsonSerializerOptions given) => new(given)
    {
        Converters =
        {
            new TextConverter<IActorRef>(Serialization.SerializedActorPath, _system.Provider.ResolveActorRef),
            new TextConverter<ActorPath>(path => path.ToSerializationFormat(), ActorPath.Parse),
            new TextConverter<Address>(address => address.ToString(), Address.Parse),
            WithAkka<AtLeastOnceDeliverySnapshot>(),
        },
    };

    /// <summary>Its members can be any messages, which only Akka's serializers can tell apart.</summary>
    private TextConverter<T> WithAkka<T>() => new(
        value => Convert.ToBase64String(_system.Serialization.Serialize(value)),
        text => _system.Serialization.FindSerializerForType(typeof(T)).FromBinary<T>(Convert.FromBase64String(text)));

    private sealed class TextConverter<T>(Func<T, string> write, Func<string, T> read) : JsonConverter<T>
    {
        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            read(reader.GetString()!);

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            writer.WriteStringValue(write(value));
    }
}
