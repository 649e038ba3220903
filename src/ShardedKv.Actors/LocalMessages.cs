using System.Collections.Concurrent;
using System.Reflection;
using Akka.Actor;
using Akka.Serialization;

namespace ShardedKv.Actors;

/// <summary>Lets the store's local messages pass <c>akka.actor.serialize-messages = on</c>, which serializes every
/// message and reads it back at once. They hold tasks, buffers and files, so they are passed by reference.</summary>
/// <remarks>Akka.NET's marker interface would do the same, but many of these types are in projects that do not know
/// Akka.NET. Messages that cross the network have a serializer of their own, and keep it.</remarks>
internal sealed class LocalMessages(ExtendedActorSystem system) : Serializer(system)
{
    private static readonly ConcurrentDictionary<Guid, object> InTransit = [];

    /// <summary>These stand for the parameters of generic code.</summary>
    private static readonly Type[] Unknown = [.. Enumerable.Repeat(typeof(object), 8)];

    public override int Identifier => 7302;

    public override bool IncludeManifest => false;

    /// <summary>Does nothing unless the setting is on.</summary>
    /// <param name="assemblies">The store's own. Their types are exempt from the check.</param>
    public static void Exempt(ExtendedActorSystem system, params Assembly[] assemblies)
    {
        if (!system.Settings.SerializeAllMessages)
        {
            return;
        }

        // They must be settings, because Akka.NET forgets other bindings whenever an extension adds its defaults.
        var bindings =
            from type in assemblies.SelectMany(one => one.GetTypes().Concat(GenericTypesIn(one))).Distinct()
            where assemblies.Contains(type.Assembly) && IsLocal(type)
            select $"\"{type.AssemblyQualifiedName}\" = sharded-kv-local";
        system.Settings.InjectTopLevelFallback($$"""
            akka.actor.serializers.sharded-kv-local = "{{typeof(LocalMessages).AssemblyQualifiedName}}"
            akka.actor.serialization-bindings { {{string.Join('\n', bindings)}} }
            """);
    }

    public override byte[] ToBinary(object obj)
    {
        var ticket = Guid.NewGuid();
        InTransit[ticket] = obj;
        return ticket.ToByteArray();
    }

    public override object FromBinary(byte[] bytes, Type type) => InTransit.TryRemove(new Guid(bytes), out var message)
        ? message
        : throw new InvalidOperationException("A local message of the store has left its process.");

    /// <remarks>An application may send a public struct itself, such as a key.</remarks>
    private static bool IsLocal(Type type) =>
        type is { IsInterface: false, ContainsGenericParameters: false } and not { IsValueType: true, IsVisible: true }
        && !type.FullName!.Contains('<', StringComparison.Ordinal) && !SerializerBindings.MayBeBound(type)
        && !type.IsAssignableTo(typeof(IActorRef)) && !type.IsAssignableTo(typeof(Exception));

    /// <summary>The generic types that an assembly uses, with their arguments. Akka.NET binds no open ones.</summary>
    private static List<Type> GenericTypesIn(Assembly assembly)
    {
        const int FirstToken = 0x1B00_0001;
        List<Type> types = [];
        for (var token = FirstToken; ; token++)
        {
            try
            {
                types.Add(assembly.ManifestModule.ResolveType(token, Unknown, Unknown));
            }
            catch (ArgumentOutOfRangeException)
            {
                return types;
            }
            catch (Exception unfit) when (unfit is ArgumentException or TypeLoadException)
            {
                // A type with a constraint is found where it has real arguments.
            }
        }
    }
}
