using System.Text.Json;
using Akka.Actor.Setup;
using ShardedKv.Core.Values;

namespace ShardedKv.Persistence;

/// <summary>
/// Gives events, snapshots and the messages of reminders stable names. They are stored under these names as JSON, in
/// the way of <see cref="KvJsonSerializer"/>, so you can rename and move their classes.
/// </summary>
/// <remarks>
/// Fill it with <see cref="ShardedKvPersistenceHosting.WithEventTypes"/>, or add it to the actor system's setup.
/// Messages between actor systems keep their serializers, and so does everything that is already stored. After an
/// upgrade of the store, the names are used once the cluster has feature level 55.
/// </remarks>
public sealed class KvEventTypes : Setup
{
    private const int NameLengthMax = 200;

    /// <summary>The options of System.Text.Json for these types, to which you can add converters.</summary>
    public JsonSerializerOptions JsonOptions { get; } = JsonFormat.DefaultOptions();

    internal Dictionary<string, Type> TypesByName { get; } = new(StringComparer.Ordinal);

    internal Dictionary<Type, string> WrittenNames { get; } = [];

    internal Dictionary<string, Type> TypesByFormerClass { get; } = new(StringComparer.Ordinal);

    internal HashSet<Type> UncheckedTypes { get; } = [];

    /// <summary>Stores objects of exactly this type under a name.</summary>
    /// <param name="name">Such as <c>item-added</c>. Never change it, and never give it to another event.</param>
    /// <exception cref="ArgumentException">The name or the type is already taken, or the type is abstract.</exception>
    public KvEventTypes Add<T>(string name)
    {
        if (WrittenNames.TryGetValue(typeof(T), out var other) && other != name)
        {
            throw new ArgumentException(
                $"{typeof(T).Name} is already stored as '{other}'. AddForReading can give it a second name.",
                nameof(name));
        }

        AddForReading<T>(name);
        WrittenNames[typeof(T)] = name;
        return this;
    }

    /// <summary>Reads a name as this type, but does not write it. Deploy this one release before
    /// <see cref="Add{T}"/>, so that you can roll that release back.</summary>
    /// <exception cref="ArgumentException">The name is already taken, or the type is abstract.</exception>
    public KvEventTypes AddForReading<T>(string name)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(name.Length, NameLengthMax, nameof(name));
        if (typeof(T).IsAbstract || typeof(T) == typeof(object))
        {
            throw new ArgumentException(
                $"No event has exactly the type {typeof(T).Name}. Give each of its subclasses a name.", nameof(name));
        }

        return Claim<T>(TypesByName, name);
    }

    /// <summary>Reads a class that you have renamed or moved as this type, in whatever Akka.NET's default serializer
    /// has stored. That serializer also names the classes of an event's members.</summary>
    /// <param name="fullName">The old name with its namespace, and without its assembly: <c>Shop.Carts.ItemAdded</c>.
    /// </param>
    /// <exception cref="ArgumentException">The name has an assembly, or is already taken.</exception>
    public KvEventTypes AddFormerClass<T>(string fullName)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(fullName);
        return fullName.AsSpan().ContainsAny(",[ ")
            ? throw new ArgumentException($"'{fullName}' must be only a namespace and a class.", nameof(fullName))
            : Claim<T>(TypesByFormerClass, fullName.Replace('+', '.'));
    }

    /// <summary>Does what <see cref="KvUncheckedAttribute"/> does, for an event, a snapshot or a message whose class
    /// you cannot change. It also applies to derived classes.</summary>
    public KvEventTypes AddUnchecked<T>()
    {
        UncheckedTypes.Add(typeof(T));
        return this;
    }

    private KvEventTypes Claim<T>(Dictionary<string, Type> types, string name) =>
        types.TryAdd(name, typeof(T)) || types[name] == typeof(T)
            ? this
            : throw new ArgumentException(
                $"The name '{name}' cannot stand for both {types[name].Name} and {typeof(T).Name}.", nameof(name));
}
