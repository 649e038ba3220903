using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ShardedKv.Core.Values;

/// <summary>Lets a subclass keep its type wherever one of its bases declares it.</summary>
/// <remarks>By itself, System.Text.Json looks only at the attributes of the declared type, and reads a subclass without
/// a discriminator as its base.</remarks>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = TypeState.TrimmedMembers)]
internal static class Subclasses
{
    /// <summary>The nearest base class or interface that declares a type as derived from it, if any.</summary>
    public static Type? DeclarerOf(Type type, JsonSerializerOptions options) => BasesOf(type).FirstOrDefault(
        one => DeclaredBy(one).Concat(InferredFor(one, options)).Any(derived => derived.DerivedType == type));

    public static void Complete(JsonTypeInfo info)
    {
        var type = info.Type;
        if (type.IsSealed || info.Kind is JsonTypeInfoKind.None or JsonTypeInfoKind.Union)
        {
            return;
        }

        var (own, isCollection) = (info.OnSerializing, info.Kind != JsonTypeInfoKind.Object);
        info.OnSerializing = value =>
        {
            own?.Invoke(value);
            if (value.GetType() != type && (!isCollection || ValueComparison.HasFields(value)))
            {
                PlainTypes.NoteSurprise();
            }
        };

        var family = FamilyOf(info);
        if (family.Exists(one => one.DerivedType != type))
        {
            var options = info.PolymorphismOptions ??= new()
            {
                TypeDiscriminatorPropertyName = BasesOf(type)
                    .Select(one => one.GetCustomAttribute<JsonPolymorphicAttribute>(inherit: false))
                    .FirstOrDefault(attribute => attribute is not null)?.TypeDiscriminatorPropertyName,
            };
            options.DerivedTypes.Clear();
            family.ForEach(options.DerivedTypes.Add);
        }
    }

    private static List<JsonDerivedType> FamilyOf(JsonTypeInfo info)
    {
        List<JsonDerivedType> family = [];
        Add([.. info.PolymorphismOptions?.DerivedTypes ?? [], .. BasesOf(info.Type).SelectMany(DeclaredBy)]);
        for (var place = 0; place < family.Count; place++)
        {
            Add(DeclaredBy(family[place].DerivedType));
        }

        return family;

        void Add(IEnumerable<JsonDerivedType> declared)
        {
            foreach (var one in declared.Where(one => one.DerivedType.IsAssignableTo(info.Type)))
            {
                if (!family.Exists(known => known.DerivedType == one.DerivedType))
                {
                    var name = IsTaken(one.DerivedType.Name) ? one.DerivedType.ToString() : one.DerivedType.Name;
                    var keeps = one.TypeDiscriminator is { } given ? !IsTaken(given) : one.DerivedType == info.Type;
                    family.Add(keeps ? one : new(one.DerivedType, name));
                }
            }
        }

        bool IsTaken(object discriminator) => family.Exists(known => discriminator.Equals(known.TypeDiscriminator));
    }

    private static IEnumerable<JsonDerivedType> DeclaredBy(Type type) =>
        type.GetCustomAttributes<JsonDerivedTypeAttribute>(inherit: false).Select(one => one.TypeDiscriminator switch
        {
            string name => new JsonDerivedType(one.DerivedType, name),
            int number => new JsonDerivedType(one.DerivedType, number),
            _ => new JsonDerivedType(one.DerivedType),
        });

    /// <summary>The subclasses that System.Text.Json finds by itself for a closed class.</summary>
    private static IList<JsonDerivedType> InferredFor(Type type, JsonSerializerOptions options) =>
        type is { IsClass: true, IsAbstract: true }
        && (options.InferClosedTypePolymorphism
            || type.GetCustomAttribute<JsonPolymorphicAttribute>() is { InferClosedTypePolymorphism: true })
        && options.TryGetTypeInfo(type, out var info)
            ? info.PolymorphismOptions?.DerivedTypes ?? []
            : [];

    private static IEnumerable<Type> BasesOf(Type type)
    {
        for (var parent = type.BaseType; parent is not null; parent = parent.BaseType)
        {
            yield return parent;
        }

        foreach (var contract in type.GetInterfaces())
        {
            yield return contract;
        }
    }
}
