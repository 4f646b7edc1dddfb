// SPDX-License-Identifier: Apache-2.0

package kubelab

// These types have the fields of Kubernetes' objects that the lab acts on.

type object = map[string]any

type metadata struct {
	Name, Namespace, UID string
	DeletionTimestamp    string
	Generation           int
	Labels, Annotations  map[string]string
}

type podObject struct {
	Metadata metadata
	Spec     struct {
		Hostname, Subdomain, RestartPolicy string
		ServiceAccountName                 string
		TerminationGracePeriodSeconds      int
		SecurityContext                    struct{ FSGroup int }
		Containers                         []containerSpec
		Volumes                            []volume
	}
	Status struct{ Phase, PodIP string }
}

type containerSpec struct {
	Name, Image string
	Args        []string
	Env         []struct {
		Name, Value string
		ValueFrom   struct {
			FieldRef         *struct{ FieldPath string }
			ResourceFieldRef *struct{ Resource string }

			SecretKeyRef, ConfigMapKeyRef *struct {
				Name, Key string
				Optional  bool
			}
		}
	}
	Resources struct{ Requests map[string]string }
	EnvFrom   []struct{ SecretRef, ConfigMapRef *struct{ Name string } }
	Ports     []struct {
		Name          string
		ContainerPort int
	}
	VolumeMounts []struct {
		Name, MountPath string
		ReadOnly        bool
	}
	SecurityContext struct {
		RunAsUser, RunAsGroup  *int
		ReadOnlyRootFilesystem bool
	}
	StartupProbe, LivenessProbe, ReadinessProbe *probe
	Lifecycle                                   struct {
		PreStop struct{ Sleep struct{ Seconds int } }
	}
}

type probe struct {
	HTTPGet, TCPSocket *struct{ Path, Port string }
}

type volume struct {
	Name                  string
	EmptyDir              *struct{}
	PersistentVolumeClaim *struct{ ClaimName string }
	Projected             *struct {
		DefaultMode uint32
		Sources     []source
	}
}

type source struct {
	Secret *struct {
		Name  string
		Items []struct{ Key, Path string }
	}
	ConfigMap           *struct{ Name string }
	ServiceAccountToken *struct{ Path string }
	DownwardAPI         *struct{ Items []struct{ Path string } } // the lab knows only the namespace
}

type service struct {
	Metadata metadata
	Spec     struct {
		ClusterIP                string
		Selector                 map[string]string
		PublishNotReadyAddresses bool
		Ports                    []struct {
			Name       string
			TargetPort any // a name or a number
		}
	}
}

// selects reports whether a selector matches the labels.
func selects(selector, labels map[string]string) bool {
	for key, value := range selector {
		if labels[key] != value {
			return false
		}
	}
	return true
}

func core(namespace, kind, name string) string {
	return "/api/v1/namespaces/" + namespace + "/" + kind + "/" + name
}

func secret(namespace, name string) (map[string][]byte, error) {
	var s struct{ Data map[string][]byte }
	err := api("GET", core(namespace, "secrets", name), nil, &s)
	return s.Data, err
}

func configMap(namespace, name string) (map[string]string, error) {
	var m struct{ Data map[string]string }
	err := api("GET", core(namespace, "configmaps", name), nil, &m)
	return m.Data, err
}
